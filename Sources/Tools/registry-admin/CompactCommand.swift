import ArgumentParser
import Conflicts
import Corestore
import Hypercore
import HypercoreCrypto
import JSON
import NodeAdmin
import RegistryNode
import StoreToolKit
import ToolKit

struct CompactCommand: AuditedCommand {
  static let configuration = CommandConfiguration(
    commandName: "compact", abstract: "Delete old history from this node's store to free space.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var options: OutputOptions

  @Option(name: .customLong("keep-changes"), help: ArgumentHelp("Keep at least the last n changes.", valueName: "n"))
  var keptCount: UInt64?

  @Option(
    name: .customLong("before"),
    help: ArgumentHelp(
      "Delete only the history from before the view reached this length (instead of --keep-changes).",
      valueName: "length"))
  var firstState: UInt64?

  @Flag(
    name: .customLong("drop-hashes"),
    help:
      """
      Also delete the hashes of the deleted history. A JavaScript reader that has not \
      yet read past that history must then start from scratch.
      """
  )
  var dropsHashes = false

  @Flag(help: "Also delete history that an open conflict, or a member that is away, still needs.")
  var force = false

  @Flag(
    name: .customLong("scheduled"), help: ArgumentHelp("Stop before history that is still needed.", visibility: .hidden)
  )
  var isScheduled = false

  @Flag(name: .customLong("dry-run"), help: "Say what would be deleted, and delete nothing.")
  var isDryRun = false

  @OptionGroup var confirmation: Confirmation

  @Option(help: ArgumentHelp("How long to wait for signatures (default: 60s).", valueName: "time"))
  var timeout: DurationArgument?

  func validate() throws {
    if keptCount == nil, firstState == nil { throw ValidationError("Missing expected argument '--keep-changes <n>'") }
    if keptCount != nil, firstState != nil {
      throw ValidationError("only one of --keep-changes and --before can be given")
    }
  }

  func perform() throws {
    let directory = try location.resolve().path
    let goal: CompactionRun.Goal = firstState.map { .keepStates(from: $0) } ?? .keepChanges(keptCount ?? 0)
    do {
      let report = try CompactionRun.perform(
        goal, whenHeld: force ? .goOn : isScheduled ? .stopEarly : .refuse, dropsHashes: dropsHashes, in: directory,
        isDryRun: isDryRun, host: self)
      try write(report)
      warn(of: report)
    } catch let failure as CompactionRun.Failure { throw Self.error(failure, directory) }
  }

  private func write(_ report: CompactionReport) throws {
    let (output, cut, blocks) = (Output.standard(), report.cut, counted(report.blockCount, "block"))
    if options.json {
      try output.line([
        "historyStart": .integer(Int64(cut.start)), "firstState": .integer(Int64(cut.state)),
        "blocks": .integer(Int64(report.blockCount)), "freed": .integer(Int64(report.freedByteCount)),
        "overwrittenKept": .integer(Int64(report.staleCount + report.outdatedReplyCount)), "dryRun": .bool(isDryRun),
        "dropsHashes": .bool(report.hashCount != nil), "hashes": .integer(Int64(report.hashCount ?? 0)),
        "heldBack": .bool(!report.holds.isEmpty),
      ])
    } else if isDryRun, report.hashCount != nil {
      try output.line("would delete \(blocks) and unneeded hashes: history would begin at block \(cut.start)")
    } else if let count = report.hashCount, count > 0 {
      try output.line(
        "Deleted \(blocks) and \(counted(count, "hash", "hashes")), and freed \(sizeText(report.freedByteCount)). "
          + "History begins at block \(cut.start).")
    } else if report.blockCount == 0 {
      try output.line("The store has no history that is old enough to delete.")
    } else if isDryRun {
      try output.line("would delete \(blocks): history would begin at block \(cut.start)")
    } else {
      try output.line(
        "Deleted \(blocks), and freed \(sizeText(report.freedByteCount)). History begins at block \(cut.start).")
    }
    try output.flush()
  }

  private func warn(of report: CompactionReport) {
    for hold in report.holds { Messages.warning("old history stays, because \(hold.cause); \(hold.remedy)") }
    if report.staleCount > 0 {
      let values = counted(report.staleCount, "overwritten value was", "overwritten values were")
      Messages.warning("\(values) not deleted, because the same blocks also hold data that the database still needs")
    }
    if report.keptWriteCount > 0 {
      Messages.warning(
        "\(counted(report.keptWriteCount, "old write was", "old writes were")) not deleted, "
          + "because the same log entries also hold signatures that must be kept")
    }
    if keptCount == 0, report.outdatedReplyCount > 0 {
      Messages.warning(
        "some overwritten or deleted records are not fully erased: the database still stores "
          + "\(counted(report.outdatedReplyCount, "reply", "replies")) to earlier writes, with copies of those "
          + "records")
    }
    if let obstacle = report.obstacle { Messages.hint(Self.remedy(obstacle)) }
    if report.filesKeepSpace {
      Messages.warning(
        "the store's files still hold some of the deleted bytes: compact again "
          + "when other processes have finished reading the store")
    }
  }

  private static func remedy(_ obstacle: CompactionReport.Obstacle) -> String {
    switch obstacle {
    case .lackOfRoom: "compact again when the disk has more free space"
    case .membersInDoubt(let doubt): "\(doubt)"
    case .notAWriter:
      "this node is not a member, so it cannot free the remaining blocks by itself: "
        + "compact a member's store first, and then this store again"
    case .notSigned: "compact again when this node and a majority of the indexers are up"
    case .newerReplies: "run this command again"
    }
  }

  private static func error(_ failure: CompactionRun.Failure, _ directory: String) -> ToolError {
    switch failure {
    case .beyondView(let firstState, let length):
      ToolError(
        .refused, "--before \(firstState) is greater than the length of the view, which is \(length)",
        hint: "--before expects a length of the view, not a date; to delete "
          + "history by age, run the node with --keep-history")
    case .held(let holds):
      ToolError(
        .refused, "nothing was deleted, because \(holds.map(\.cause).joined(separator: ", and "))",
        hints: holds.map(\.remedy) + [
          "--before LENGTH deletes only earlier history; --force deletes the needed history, too"
        ])
    case .overtaken:
      ToolError(
        .temporary, "the compaction was interrupted, because the indexers changed or another compaction finished first",
        hint: "run this command again")
    case .diskFull(let need):
      ToolError(
        .localIO, "no space left to compact \(directory); no record is lost",
        hint: "stop the node, end any long-running reads (such as backups), and "
          + "compact again when the disk has \(sizeText(need)) free")
    case .damaged(let log, let block):
      ToolError(
        .integrity,
        "the log \(KeyIdentifier.encode(log)) is damaged: block \(block) cannot be verified "
          + "with the stored hashes; compaction has stopped deleting hashes",
        hint: "\(here: "hc-log verify") shows the damage, and says how to repair it")
    case .lacksBlocks:
      ToolError(
        .temporary,
        "compaction has stopped, because this node has not yet fetched some of the blocks that must be kept",
        hint: "run \(here: "registry-admin status --wait-synced") to wait for the missing "
          + "blocks, or keep fewer blocks with a smaller --keep-changes")
    }
  }
}

extension CompactCommand: CompactionHost {
  func openStore(isReadOnly: Bool) throws -> Corestore { try location.openNode(isReadOnly: isReadOnly) }

  func openNode(in store: Corestore, applier: Applier) throws -> RegistryNode {
    try RegistryNode.existing(in: store, applier: applier)
  }

  func notice(_ caution: CompactionRun.Caution) {
    switch caution {
    case .trash(let count, let name):
      Messages.warning("the trash still holds the records and files of \(counted(count, "deletion")), such as \(name)")
      Messages.hint("to erase them, run \(here: "hc-drive trash --empty"), and compact again")
    case .givesUp(let hold): Messages.warning(hold.loss)
    case .unerased(let collection):
      let (text, remedy) = SchemaDropCommand.unerased(collection)
      Messages.warning(text)
      Messages.hint("\(remedy); then compact again")
    case .hashesStay(let members):
      for member in members {
        Messages.warning(
          "the hashes are not deleted, because the member \(KeyIdentifier.encode(member)) has "
            + "sent no heartbeat, and may need them to catch up")
      }
      Messages.hint("--drop-hashes takes effect once every member has sent a heartbeat; JavaScript members send none")
    case .unsignedChanges:
      Messages.warning(
        "compaction may keep some overwritten values, because the changes that "
          + "overwrote them are not signed yet; compact again later")
    }
  }

  func confirm(_ cut: Cut) throws {
    try confirmation.ask("delete the history before block \(cut.start) from this store")
  }

  func beginWaiting() throws -> () -> Bool {
    var patience = WaitDeadline(
      directory: try location.resolve().path, milliseconds: try Settings.timeoutMilliseconds(timeout, default: 60_000))
    LiveStatus.requestVotes(directory: try location.resolve().path)
    return { patience.wait() }
  }
}
