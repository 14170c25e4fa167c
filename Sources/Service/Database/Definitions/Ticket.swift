package import ByteCoding
import HypercoreCrypto
package import JSON
package import SchemaJSON

/// Names a write by its log entry, so that any node can tell whether it held.
package struct Ticket: Sendable, Hashable {
  package let writer: Fixed32
  /// The length of the writer's log with this entry.
  package let length: UInt64

  package init(writer: Fixed32, length: UInt64) { (self.writer, self.length) = (writer, length) }

  package init(_ json: JSON) throws(FormError) {
    _ = try json.members(["writer", "length"])
    guard let writer = json["writer"]?.string.flatMap({ try? KeyIdentifier.decode($0) }),
      let length = json["length"]?.unsigned, length > 0
    else { throw FormError("expected a ticket: {\"writer\": KEY, \"length\": NUMBER}") }
    self.init(writer: writer, length: length)
  }

  package var json: JSON {
    ["writer": .string(KeyIdentifier.encode(writer)), "length": .integer(Int64(clamping: length))]
  }
}

/// Why an operation did not hold at its place in the order. The view keeps it as `CODE` or `CODE detail`.
package struct WriteRefusal: Error, Sendable, Hashable, CustomStringConvertible {
  package enum Code: String, Sendable, CaseIterable {
    /// The detail of these two is the position of the change, from 0. ``conflictHasEnded`` has a word instead.
    case conditionFailed = "CONDITION_FAILED"
    case notUnique = "NOT_UNIQUE"
    case staleSchema = "STALE_SCHEMA"
    /// By a program, whose words are the detail.
    case refused = "REFUSED"
    case badAnswer = "BAD_ANSWER"
  }

  package let code: Code
  package let detail: String?
  /// What only the node knows that has found the refusal. It is not stored, since other programs have other words.
  package let cause: String?

  package init(_ code: Code, _ detail: String? = nil, because cause: String? = nil) {
    (self.code, self.detail, self.cause) = (code, detail, cause)
  }

  /// Of a program that keeps failing on a request. What it prints then need not be the same on all members.
  package static func failure(_ cause: String?) -> WriteRefusal {
    WriteRefusal(.refused, "it fails on this request", because: cause)
  }

  /// Of a repair or a dismissal that is not the first one of its conflict.
  package static let conflictHasEnded = WriteRefusal(.conditionFailed, "resolved")

  package var isFailure: Bool { stored == Self.failure(nil).stored }

  package init(stored bytes: [UInt8]) {
    let words = bytes.split(separator: 32, maxSplits: 1).map { String(decoding: $0, as: UTF8.self) }
    self.init(words.first.flatMap { Code(rawValue: $0) } ?? .refused, words.dropFirst().first)
  }

  package var stored: [UInt8] { Array((code.rawValue + (detail.map { " " + $0 } ?? "")).utf8) }

  package var description: String {
    let change = "changes[\(detail ?? "0")]"
    let text =
      switch code {
      case _ where stored == Self.conflictHasEnded.stored: "The conflict has already been repaired or dismissed"
      case .conditionFailed: "The condition of \(change) does not hold"
      case .notUnique: "The record of \(change) has the same key as another record in a unique index"
      case .staleSchema: "The schema was changed by another write in the meantime"
      case .refused: "The program refuses: \(detail ?? "")"
      case .badAnswer: "The answer of the operation's program does not match the schema"
      }
    return cause.map { "\(text): \($0)" } ?? text
  }
}
