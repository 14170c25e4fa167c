import ArgumentParser
import Autobase
import Corestore
import JSON
import RegistryNode
import StoreToolKit
import ToolKit

struct RecomputeCommand: AuditedCommand {
  static let configuration = CommandConfiguration(
    commandName: "recompute",
    abstract: "Recompute the unsigned part of this node's view, if it differs from the other indexers' views.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var options: OutputOptions

  @Flag(name: .customLong("dry-run"), help: "Check everything and change nothing.")
  var isDryRun = false

  @Flag(
    name: .customLong("force"),
    help: "Recompute even if a member that is down may have signed the same view as this node.")
  var isForced = false

  func perform() throws {
    let store = try location.openNode(isReadOnly: isDryRun)
    let (computes, clears) =
      try isDryRun ? store.read { try mend(.existing(in: store)) } : store.write { try mend(.existing(in: store)) }
    let output = Output.standard()
    if options.json {
      try output.line(["recomputed": .bool(computes), "cleared": .bool(clears), "dryRun": .bool(isDryRun)])
    } else {
      if computes {
        try output.line(
          isDryRun ? "would recompute the unsigned part of the view" : "Recomputed the unsigned part of the view.")
      }
      if clears {
        try output.line(
          isDryRun ? "would stop marking the node as diverged" : "The node is no longer marked as diverged.")
      }
      if !computes, !clears {
        try output.line("Nothing to recompute: no unsigned part of the view is known to differ.")
      }
    }
    try output.flush()
  }

  private func mend(_ node: RegistryNode) throws -> (computes: Bool, clears: Bool) {
    var record = try node.divergenceRecord()
    let (dissent, clears) = (try node.base.dissent(), record.parting != nil)
    let computes = dissent != nil && (!node.base.isIndexedStateSigned || node.base.hasUnconfirmedPrologue)
    if computes, dissent?.isOutnumbered == false, node.base.isIndexer, !isForced {
      throw ToolError(
        .refused,
        "refusing to recompute: this node's view may already be final, because "
          + "a silent indexer may have signed the same view",
        hints: [
          "start the silent indexers; if the majority then has a different view, this node adopts that view",
          "--force recomputes anyway, which is safe if those indexers went down before the views diverged",
        ])
    }
    // The new result needs a new signature in the log, which another machine writes, too.
    if computes, node.logState == .refused { throw AppendRefusal(state: .refused) }
    guard !isDryRun else { return (computes, clears) }
    if computes { try node.logGate.appending(as: .caller) { try node.base.recompute() } }
    if clears {
      record.state = .sound
      try node.save(record)
    }
    return (computes, clears)
  }
}
