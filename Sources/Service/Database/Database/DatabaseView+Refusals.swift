import ByteCoding
package import Definitions
import Hyperbee
import HypercoreCrypto
import IndexEncoder

/// The notes of the writes that did not hold (docs/reference/formats/databases.md §10.16).
extension DatabaseView {
  private static let prefix = "refused/"
  private static var refusals: KeyRange { KeyRange(gt: key(prefix), lt: key(prefix) + [0xff]) }

  /// Why the operation of a log entry did not hold; nil when it did, is not applied yet, or its refusal is forgotten.
  package func refusal(of ticket: Ticket) throws -> WriteRefusal? {
    try note(Self.prefix + ticket.noteName).map { WriteRefusal(stored: $0) }
  }

  /// The same, also for a forgotten refusal, if the view still has the state at which the entry was applied.
  package func refusal(of ticket: Ticket, appliedAt length: UInt64) throws -> WriteRefusal? {
    try refusal(of: ticket) ?? (mayHaveForgotten(ticket) ? signed(length).refusal(of: ticket) : nil)
  }

  /// Whether a missing note says nothing about a log entry.
  package func mayHaveForgotten(_ ticket: Ticket) throws -> Bool {
    try ticket.length <= lastForgotten(of: Hex.encode(ticket.writer.bytes))
  }

  /// Whether the notes of refusals differ from those at an earlier length, at which an operation has ended.
  package func hasRefusals(since length: UInt64) throws -> Bool {
    try !bee.diff(length, range: Self.refusals, limit: 1).collect().isEmpty
  }

  /// The keys of the refusals that were noted before a block.
  package func refusalKeys(before block: UInt64) throws -> [[UInt8]] {
    var (keys, notes) = ([[UInt8]](), try bee.range(Self.refusals))
    while block > 0, let note = try notes.next() {
      if note.sequence < block, Self.entry(ofKey: note.key) != nil { keys.append(note.key) }
    }
    return keys
  }

  func setRefusal(_ refusal: WriteRefusal, of ticket: Ticket) throws {
    try setNote(Self.prefix + ticket.noteName, refusal.stored)
  }

  /// The operation `forget-refusals`.
  func forgetRefusals(_ keys: [[UInt8]]) throws {
    var lasts: [String: UInt64] = [:]
    for key in keys {
      guard let (writer, length) = Self.entry(ofKey: key), try bee.get(key) != nil else { continue }
      try bee.delete(key)
      lasts[writer] = max(length, lasts[writer] ?? 0)
    }
    for (writer, length) in lasts.sorted(by: { $0.key < $1.key }) where try length > lastForgotten(of: writer) {
      try setNote(Self.prefix + writer, Array("\(length)".utf8))
    }
  }

  private func lastForgotten(of writer: String) throws -> UInt64 {
    try note(Self.prefix + writer).flatMap { UInt64(String(decoding: $0, as: UTF8.self)) } ?? 0
  }

  private static func entry(ofKey key: [UInt8]) -> (writer: String, length: UInt64)? {
    let parts = String(decoding: key.dropFirst(), as: UTF8.self).split(separator: "/")
    guard key.starts(with: Self.key(prefix)), parts.count == 3, let length = UInt64(parts[2]) else { return nil }
    return (String(parts[1]), length)
  }
}
