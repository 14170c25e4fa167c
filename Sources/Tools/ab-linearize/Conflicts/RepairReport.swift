import Basics
import Conflicts
import GraphDrawing
import JSON
import Registry
import ToolKit

/// The output of `conflicts --requests`: the requests, and warnings about all that they do not bring back.
enum RepairReport {
  /// How many conflicts are named for each reason. A large merge would otherwise bury the other reasons.
  private static let namedCount = 20

  static func write(_ repairs: inout RepairRequests, to output: Output) throws {
    var left = Remarks()
    var partial = Remarks()
    while let (conflict, advice) = try repairs.next() {
      switch advice {
      case .left(let reason): try left.add(conflict, QuotedCommand.aimingAll(in: reason.text, at: .here))
      case .request(let request, let spared):
        try output.line(request)
        guard !spared.isEmpty else { continue }
        try partial.add(
          conflict, "it leaves out \(DisplayText.code(spared.joined(separator: ", "))), which later writes have changed"
        )
      }
    }
    try output.flush()
    partial.warn(that: "the printed request repairs only a part of the lost write")
    left.warn(that: "needs a manual repair")
    guard !left.reasons.isEmpty else { return }
    Messages.hint(
      "\(here: "ab-linearize conflicts --open") shows the values in these conflicts. After you repair a "
        + "conflict by hand, close it: --dismissals --id ID prints the request to send with rpc-call"
    )
  }

  /// Conflicts, grouped by a reason.
  private struct Remarks {
    private(set) var reasons: [String] = []
    private var groups: [String: (count: Int, names: [String])] = [:]

    mutating func add(_ conflict: Conflict, _ reason: String) throws {
      if groups[reason] == nil { reasons.append(reason) }
      var group = groups[reason] ?? (0, [])
      group.count += 1
      if group.names.count < namedCount { group.names.append(try Self.name(of: conflict)) }
      groups[reason] = group
    }

    func warn(that fate: String) {
      for reason in reasons {
        guard let (count, names) = groups[reason] else { continue }
        for name in names { Messages.warning("\(fate): \(name): \(reason)") }
        if count > names.count {
          Messages.warning("\(fate): \(counted(count - names.count, "more conflict")): \(reason)")
        }
      }
    }

    /// The id, and the record or else the operation.
    private static func name(of conflict: Conflict) throws -> String {
      let json = try conflict.json(key: { _ in "" }, name: { _ in "" })
      let record = json["collection"]?.string.map { "\($0) \(json["key"] ?? .null)" }
      let subject = record ?? json["lost"]?["operation"]?["name"]?.string ?? "write"
      return "\(conflict.mark.id), \(DisplayText.code(subject))"
    }
  }
}
