package import ByteCoding
package import Definitions
import HypercoreCrypto

/// What one deletion has taken of a model (docs/reference/formats/models.md §2).
///
/// The versions are notes under a name that no door shows, so nodes keep, count and scrub their copies like any others.
package struct TrashItem: Sendable, Hashable {
  /// The name that the model had.
  package let name: String
  /// In milliseconds since 1970.
  package let time, expiry: UInt64
  /// The record of the entry; empty if that has stayed.
  package let entry: [UInt8]

  package var isWholeModel: Bool { !entry.isEmpty }
  /// How long it stays once it is signed.
  package var lifetime: UInt64 { expiry - min(expiry, time) }
  /// The name of its notes.
  package var place: String { Self.place(name, time) }

  /// All places are equally long, so their keys lie together, and those of one name in the order of time.
  static func place(_ name: String, _ time: UInt64) -> String {
    "\0" + Hex.encode(Blake2b.hash([Array(name.utf8)]).bytes.prefix(16)) + String(time + 1 << 56, radix: 16).dropFirst()
  }

  package static func isPlace(_ name: String) -> Bool { name.utf8.first == 0 && name.utf8.count == 47 }
}

extension TrashItem: CompactCodable {
  package func encode(into writer: inout Writer) {
    writer.string(name)
    for number in [time, expiry] { writer.uint(number) }
    writer.buffer(entry)
  }

  package init(from reader: inout Reader) throws(DecodingError) {
    (name, time, expiry, entry) = try (reader.string(), reader.uint(), reader.uint(), reader.buffer())
  }
}

extension VersionTable {
  package func trashItem(_ name: String, time: UInt64) throws -> TrashItem? {
    try trashItem(at: TrashItem.place(name, time))
  }

  package func trashItem(at place: String) throws -> TrashItem? {
    try value(place, .deletion).map { try TrashItem(decoding: $0) }
  }

  /// The items that were deleted under one name, or all; the newest first.
  package func trash(of name: String? = nil) throws -> [TrashItem] {
    let start = name.map { String(TrashItem.place($0, 0).dropLast(14)) } ?? "\0"
    var (last, items) = (start + String(repeating: "\0", count: 47 - start.utf8.count), [TrashItem]())
    while let place = try self.name(after: last), TrashItem.isPlace(place), place.utf8.starts(with: start.utf8) {
      try trashItem(at: place).map { items.append($0) }
      last = place
    }
    return items.sorted { $0.time > $1.time }
  }

  /// A version for people.
  package static func text(_ name: String, _ id: VersionID) -> String {
    TrashItem.isPlace(name) ? "\(id.short) (in the trash)" : "\(name)@\(id.short)"
  }
}
