import Corestore
import Hypercore
import JSON
import StoreToolKit
import ToolKit

/// Implements `clear --damaged`: repairs logs by deleting only the damaged parts.
///
/// This includes the logs of an Autobase, since a block that does not match its signature is of no use to it.
struct DamageRemoval {
  let store: Corestore
  let location: StoreLocation
  let options: OutputOptions
  let isDryRun: Bool

  /// - Parameter log: nil for all logs of the store.
  func run(_ log: LogReference?) throws {
    let names = try LogNames(store)
    let records = try log.map { [try $0.findRecord(in: store)] } ?? store.cores()
    let output = Output.standard()
    var incomplete: [String] = []
    var lost: [String] = []
    for record in records {
      let repair = try store.repair(record, isDryRun: isDryRun)
      let name = names[record.key] ?? options.text(record.key)
      if !repair.isHeadSigned { lost.append(name) }
      // Blocks whose proof depended on deleted nodes must be fetched again, too.
      let rest = isDryRun || !repair.isHeadSigned ? nil : try store.audit(record).first { !$0.isSound }
      if !repair.lostBlocks.isEmpty || rest != nil { incomplete.append(name) }
      if options.json {
        try output.line(.object(object(repair, name: names[record.key])))
      } else if repair.isNeeded || rest != nil || log != nil {
        let waits = rest.map { "; fetch \($0.subject(in: name)) again" } ?? ""
        try output.line("\(name): \(text(repair))\(waits)")
      }
    }
    try output.flush()
    if !incomplete.isEmpty, !isDryRun { Messages.hint(try Remedy(location).refetching(incomplete)) }
    guard lost.isEmpty else {
      throw ToolError(
        .integrity,
        "cannot repair \(lost.joined(separator: ", ")): the log's signature "
          + "does not match its stored length and tree hash",
        hint: "restore a backup")
    }
  }

  private func text(_ repair: LogRepair) -> String {
    guard repair.isHeadSigned else { return "cannot be repaired" }
    var parts: [String] = []
    let count = repair.lostBlocks.reduce(0) { $0 + $1.count }
    if count > 0 {
      let ranges = repair.lostBlocks.prefix(10).map {
        $0.count == 1 ? "\($0.lowerBound)" : "\($0.lowerBound)..\($0.upperBound)"
      }
      let more = repair.lostBlocks.count > 10 ? " and more" : ""
      parts.append(
        (isDryRun ? "would delete " : "deleted ") + counted(count, "damaged block")
          + ": \(ranges.joined(separator: ", "))\(more)")
    }
    if repair.mendedHashes > 0 {
      let hashes = counted(repair.mendedHashes, "hash", "hashes")
      parts.append("\(isDryRun ? "would repair" : "repaired") \(hashes)")
    }
    for draft in repair.lostDrafts {
      parts.append(
        "\(isDryRun ? "would delete" : "deleted") the damaged draft "
          + "\(SafeText.message(draft)) (unsigned blocks that the node rebuilds)"
      )
    }
    return parts.isEmpty ? "nothing is damaged" : parts.joined(separator: "; ")
  }

  private func object(_ repair: LogRepair, name: String?) -> JSONObject {
    var object = JSONObject()
    if let name { object["name"] = .string(name) }
    object["key"] = .string(options.text(repair.key))
    object["deleted"] = .array(
      repair.lostBlocks.map { ["start": .integer(Int64($0.lowerBound)), "end": .integer(Int64($0.upperBound))] })
    object["mended"] = .integer(Int64(repair.mendedHashes))
    object["drafts"] = .array(repair.lostDrafts.map { .string($0) })
    object["ok"] = .bool(repair.isHeadSigned)
    object["dryRun"] = .bool(isDryRun)
    return object
  }
}
