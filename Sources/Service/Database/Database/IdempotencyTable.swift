import ByteCoding
package import Definitions
import Hyperbee
import HypercoreCrypto

/// The ids of the writes that a view has applied, and why some of them did not hold
/// (docs/reference/formats/databases.md §10.8).
///
/// Members have no common clock, so ids expire by the length of the view, which is divided into *generations*. Only the
/// ids of the current and the previous generation count.
package struct IdempotencyTable {
  package enum Outcome: Equatable {
    case held
    case refused(WriteRefusal)
  }

  /// The length of a generation, in blocks of the view.
  package static let standardGenerationLength: UInt64 = 1 << 20
  /// The number of writes of a series that share one bitmap page.
  private static let pageSize: UInt64 = 1_024
  /// How many expired entries each operation deletes: more than one of ours adds, so that they do not pile up.
  private static let sweepCount = 4

  private let view: DatabaseView
  private let generation: UInt64
  /// The pages that ``store()`` has yet to write, in the order of their first change.
  private var changed: [String] = []
  private var pages: [String: [UInt8]] = [:]

  package init(_ view: DatabaseView, generationLength: UInt64 = standardGenerationLength) {
    (self.view, generation) = (view, view.bee.version / generationLength)
  }

  /// The outcome of a write; nil if its id is new or has expired.
  package mutating func outcome(of id: WriteID) throws -> Outcome? {
    try generation(of: id).map {
      try view.note(Self.name("refused", id, $0)).map { .refused(WriteRefusal(stored: $0)) } ?? .held
    }
  }

  /// The stored reply of the write with this id.
  package mutating func reply(of id: WriteID) throws -> [UInt8]? {
    try generation(of: id).flatMap { try view.note(Self.name("reply", id, $0)) }
  }

  /// The block of the view that has last changed the page with this id: for this write, or a later one of its series.
  package mutating func lastBlock(near id: WriteID) throws -> UInt64? {
    try generation(of: id).flatMap { try view.bee.get(DatabaseView.key(Self.page(of: id, $0)))?.sequence }
  }

  private mutating func generation(of id: WriteID) throws -> UInt64? {
    try (max(generation, 1) - 1...generation).first { generation in
      let (bits, place) = (try page(Self.page(of: id, generation)), Self.place(of: id))
      return place.byte < bits.count && bits[place.byte] & place.mask != 0
    }
  }

  mutating func add(_ id: WriteID, refusal: WriteRefusal?, reply: [UInt8]?) throws {
    if let refusal { try view.setNote(Self.name("refused", id, generation), refusal.stored) }
    if let reply { try view.setNote(Self.name("reply", id, generation), reply) }
    let (name, place) = (Self.page(of: id, generation), Self.place(of: id))
    var bits = try page(name)
    bits += repeatElement(0, count: max(0, place.byte + 1 - bits.count))
    bits[place.byte] |= place.mask
    if !changed.contains(name) { changed.append(name) }
    pages[name] = bits
  }

  /// Writes the changed pages and deletes some expired entries. Call it at the end of each operation.
  func store() throws {
    for name in changed { try view.setNote(name, pages[name]) }
    try view.sweep("once/", before: generation, count: Self.sweepCount)
  }

  private mutating func page(_ name: String) throws -> [UInt8] {
    if pages[name] == nil { pages[name] = try view.note(name) ?? [] }
    return pages[name] ?? []
  }

  private static func place(of id: WriteID) -> (byte: Int, mask: UInt8) {
    (Int(id.number % pageSize / 8), 1 << (id.number % 8))
  }

  private static func prefix(_ generation: UInt64) -> String { "once/" + DatabaseView.name(ofGeneration: generation) }

  private static func page(of id: WriteID, _ generation: UInt64) -> String {
    "\(prefix(generation))/\(Hex.encode(id.series))/\(id.number / pageSize)"
  }

  private static func name(_ kind: String, _ id: WriteID, _ generation: UInt64) -> String {
    "\(prefix(generation))/\(Hex.encode(id.series))/\(kind)/\(id.number)"
  }
}
