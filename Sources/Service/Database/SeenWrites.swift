import ByteCoding
package import Definitions
import Hyperbee
import HypercoreCrypto
import IndexEncoder

/// The ids of the writes that a view has applied, and why some of them did not hold (docs/formats/databases.md §10.8).
///
/// Members have no common clock, so ids age with the length of the view: they are noted under its *generation*, and those of the
/// last two count.
package struct SeenWrites {
  package enum Outcome: Equatable {
    case held
    case refused(WriteRefusal)
  }

  /// In blocks of the view.
  package static let standardGenerationLength: UInt64 = 1 << 20
  /// So many writes of a series share a note.
  private static let pageSize: UInt64 = 1_024
  /// More than the notes that an operation of ours adds, so that the old ones run out.
  private static let sweepCount = 4

  private let view: DatabaseView
  private let generation: UInt64
  /// The pages that ``store()`` has yet to write, in the order of their first change.
  private var changed: [String] = []
  private var pages: [String: [UInt8]] = [:]

  package init(_ view: DatabaseView, generationLength: UInt64 = standardGenerationLength) {
    (self.view, generation) = (view, view.bee.version / generationLength)
  }

  /// Nil for an id that is new, or forgotten.
  package mutating func outcome(of id: WriteID) throws -> Outcome? {
    for generation in max(generation, 1) - 1...generation {
      let (bits, place) = (try page(Self.page(of: id, generation)), Self.place(of: id))
      guard place.byte < bits.count, bits[place.byte] & place.mask != 0 else { continue }
      return try view.note(Self.refusal(of: id, generation)).map { .refused(WriteRefusal(stored: $0)) } ?? .held
    }
    return nil
  }

  mutating func add(_ id: WriteID, refusal: WriteRefusal?) throws {
    if let refusal { try view.setNote(Self.refusal(of: id, generation), refusal.stored) }
    let (name, place) = (Self.page(of: id, generation), Self.place(of: id))
    var bits = try page(name)
    bits += repeatElement(0, count: max(0, place.byte + 1 - bits.count))
    bits[place.byte] |= place.mask
    if !changed.contains(name) { changed.append(name) }
    pages[name] = bits
  }

  /// Ends an operation.
  func store() throws {
    for name in changed { try view.setNote(name, pages[name]) }
    guard generation > 1 else { return }
    let old = KeyRange(gt: DatabaseView.key("once/"), lt: DatabaseView.key(Self.prefix(generation - 1)))
    for _ in 0..<Self.sweepCount {
      guard let entry = try view.bee.peek(old) else { return }
      try view.bee.delete(entry.key)
    }
  }

  private mutating func page(_ name: String) throws -> [UInt8] {
    if pages[name] == nil { pages[name] = try view.note(name) ?? [] }
    return pages[name] ?? []
  }

  private static func place(of id: WriteID) -> (byte: Int, mask: UInt8) {
    (Int(id.number % pageSize / 8), 1 << (id.number % 8))
  }

  /// With eight digits, so that the names sort by age.
  private static func prefix(_ generation: UInt64) -> String {
    "once/" + String(generation + 1 << 32, radix: 16).dropFirst()
  }

  private static func page(of id: WriteID, _ generation: UInt64) -> String {
    "\(prefix(generation))/\(Hex.encode(id.series))/\(id.number / pageSize)"
  }

  private static func refusal(of id: WriteID, _ generation: UInt64) -> String {
    "\(prefix(generation))/\(Hex.encode(id.series))/refused/\(id.number)"
  }
}
