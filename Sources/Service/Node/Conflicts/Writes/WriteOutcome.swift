import Definitions
package import JSON

/// What has become of a write at its place in the order.
package struct WriteOutcome: Equatable {
  package enum Kind: String, CaseIterable {
    case applied, refused, repeated, ignored, unknown
    /// Of a log entry with several writes.
    case mixed
  }

  package let kind: Kind
  package var reason: String?
  var code: WriteRefusal.Code?

  package var text: String {
    kind.rawValue + (code.map { " with \($0.rawValue)" } ?? "") + (reason.map { ": " + $0 } ?? "")
  }

  package func add(to object: inout JSONObject) {
    object["outcome"] = .string(kind.rawValue)
    if let code { object["code"] = .string(code.rawValue) }
    if let reason { object["reason"] = .string(reason) }
  }
}

extension WriteOutcome {
  /// That of a log entry with these writes; nil if there are none.
  package init?(_ all: [WriteOutcome]) {
    guard let first = all.first else { return nil }
    guard all.contains(where: { $0.kind != first.kind }) else {
      self = first
      return
    }
    let counts = Kind.allCases.map { kind in (kind, all.count { $0.kind == kind }) }.filter { $1 > 0 }
    self.init(kind: .mixed, reason: counts.map { "\($1) \($0)" }.joined(separator: ", "))
  }
}
