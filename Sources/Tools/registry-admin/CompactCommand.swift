import ArgumentParser
import Autobase
import Corestore
import Glibc
import Hypercore
import JSON
import NodeAdmin
import Registry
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
    help: ArgumentHelp("Instead, keep every state of the view from this length on.", valueName: "length"))
  var firstState: UInt64?

  @Flag(name: .customLong("dry-run"), help: "Say what would be deleted, and delete nothing.")
  var isDryRun = false

  @OptionGroup var confirmation: Confirmation

  @Option(help: ArgumentHelp("How long to wait for signatures (default: 60s).", valueName: "time"))
  var timeout: DurationArgument?

  /// The bytes of the keys in one operation.
  private static let keyByteCount = 32 << 10
  private static let lackOfRoom = "run this again when the disk has more room"

  func validate() throws {
    if keptCount == nil, firstState == nil { throw ValidationError("Missing expected argument '--keep-changes <n>'") }
    if keptCount != nil, firstState != nil {
      throw ValidationError("only one of --keep-changes and --before can be given")
    }
  }

  /// Whether to erase overwritten values wherever they are, or only to free space without disturbing the node.
  private var erases: Bool { firstState == nil }

  func perform() throws {
    let directory = try location.resolve().path
    if !isDryRun { Room(store: directory).useReserve() }
    let store = try location.openNode(isReadOnly: isDryRun)
    let before = Self.space(directory)
    do {
      try compact(store, directory, before)
    } catch is Compaction.Overtaken {
      throw ToolError(
        .temporary, "the indexers have changed meanwhile, or another compaction was first", hint: "run it again")
    } catch StoreError.diskFull {
      // The log's checkpoint may need as much again, if an earlier release has written it or the file system keeps no space.
      let need = Room.taken(by: directory + "/store.db-wal") + 2 << 20
      throw ToolError(
        .localIO, "no space left to compact \(directory); no record is lost",
        hint: "stop the node and long reads such as backups, and run it again when \(sizeText(need)) are free")
    } catch LogError.blockNotAvailable(let index, _) where DamagedBlock.last?.index != index {
      throw ToolError(
        .temporary, "the node lacks blocks that must stay, so nothing more is deleted",
        hint: "`registry-admin status --wait-synced` waits for them; a smaller --keep-changes needs fewer")
    }
  }

  private func compact(_ store: Corestore, _ directory: String, _ before: UInt64) throws {
    // Opening a node applies what its peers have sent, for which a full disk has no room. A stage leaves that to others.
    let isTight = !isDryRun && Room.isTight(directory)
    var node = try open(store, applier: isTight ? .stage : .rule)
    if let firstState, case let length = try look(node, { try node.base.view(RegistryView.name).length }),
      firstState > length
    {
      throw ToolError(
        .refused, "--before \(firstState) is beyond the view, whose length is \(length)",
        hint: "it takes a length, not a date; --keep-history of a node deletes by age")
    }
    if erases, let trash = try? look(node, { try VersionTable(node.records.bee).trash() }), let newest = trash.first {
      Messages.warning(
        "the trash still holds the records and files of \(counted(trash.count, "deletion")), such as \(newest.name)")
      Messages.hint("to erase them, run `hc-drive trash --empty`, and compact again")
    }
    if keptCount == 0, (try? look(node, node.hasUnsignedChanges)) == true {
      Messages.warning("some changes are not signed yet, so what they overwrite may stay: run this again later")
    }
    func makePlan() throws -> Compaction? {
      try look(node) { try Compaction(node, keeping: keptCount ?? 0, statesFrom: firstState) }
    }
    guard var plan = try makePlan() else {
      return try report(
        try look(node) { try node.base.view(RegistryView.name).cut }, blockCount: 0, freed: 0, staleCount: 0)
    }
    if isDryRun { return try report(plan.cut, blockCount: try plan.blockCount(), freed: 0, staleCount: 0) }
    try confirmation.ask("delete the history before block \(plan.cut.start) from this store")
    var (count, hasRoom) = (0, true)
    // The operations below need space, so first delete what can go without them.
    if erases, isTight {
      try retrying(plan.announce)
      count = try carryOut(plan, isTight: true)
      _ = try store.releaseSpace(mayTakeLong: false)
      do { node = try open(location.openNode(), applier: .rule) } catch StoreError.diskFull { hasRoom = false }
      plan = try makePlan() ?? plan
    }
    var obstacle = node.store.tendReserve() || !hasRoom ? Self.lackOfRoom : nil
    var replies = try erases ? look(node, plan.outdatedReplies) : []
    if obstacle == nil, keptCount == 0, !replies.isEmpty {
      obstacle = try append(DatabaseOperation.eraseReplies, replies, node, directory)
      plan = try makePlan() ?? plan
      replies = try look(node, plan.outdatedReplies)
    }
    try look(node) { try plan.review() }
    // The second one makes the votes on the first one final, which then are the last entries of the other indexers.
    for _ in 0..<2 where erases && obstacle == nil && (!plan.staleKeys.isEmpty || plan.keptWriteCount > 0) {
      obstacle = try append(DatabaseOperation.rewrite, plan.staleKeys, node, directory)
      try look(node) { try plan.review() }
    }
    try retrying(plan.announce)
    // Root must not delete other files where the store's owner has put a link.
    for name in Folder.names(in: directory + "/index") ?? []
    where erases && name.split(separator: "-").compactMap({ UInt64($0) }).count == 2 {
      unlink("\(directory)/index/\(name)")
    }
    count += try carryOut(plan, isTight: isTight)
    // A node that was still downloading its history may have stored more before it saw the cut.
    if count > 0, NodeLock.holder(directory: directory) != nil {
      usleep(500_000)
      count += try carryOut(plan, isTight: isTight)
    }
    let isFreed = try store.releaseSpace(mayTakeLong: erases) || store.releaseSpace(mayTakeLong: erases)
    try report(
      plan.cut, blockCount: count, freed: before - min(before, Self.space(directory)),
      staleCount: plan.staleCount + replies.count)
    if plan.staleCount > 0 {
      Messages.warning(
        "\(counted(plan.staleCount, "overwritten value stays", "overwritten values stay")) in blocks that the tree needs"
      )
    }
    if erases, plan.keptWriteCount > 0 {
      Messages.warning(
        "\(counted(plan.keptWriteCount, "earlier write stays", "earlier writes stay")) with the signatures of a log")
    }
    if keptCount == 0, !replies.isEmpty {
      Messages.warning("overwritten or deleted records stay in \(counted(replies.count, "reply", "replies")) to writes")
      obstacle = obstacle ?? "run this again"
    }
    if let obstacle, plan.staleCount + plan.keptWriteCount + replies.count > 0 { Messages.hint(obstacle) }
    if !isFreed {
      Messages.warning(
        "the files keep some of the space, and deleted bytes in it: run this again when readers have ended")
    }
  }

  /// - Returns: how many blocks were deleted.
  private func carryOut(_ plan: Compaction, isTight: Bool) throws -> Int {
    guard isTight else { return try plan.carryOut() }
    let count = try plan.blockCount()
    try retrying { _ = try plan.carryOut() }
    return count
  }

  /// On a full disk, a step relies on the space of the write-ahead log. A running node that reads or writes at that
  /// moment keeps the log from restarting, so a lack of space can pass.
  private func retrying(_ body: () throws -> Void) throws {
    for _ in 0..<5 {
      do { return try body() } catch StoreError.diskFull { usleep(200_000) }
    }
    try body()
  }

  private func open(_ store: Corestore, applier: Applier) throws -> RegistryNode {
    func open() throws -> RegistryNode { try RegistryNode.existing(in: store, applier: applier) }
    return try isDryRun ? store.read(open) : store.write(open)
  }

  private func look<R>(_ node: RegistryNode, _ body: () throws -> R) throws -> R {
    try node.store.read {
      try node.base.refresh()
      return try body()
    }
  }

  /// - Returns: why it is not signed; nil when it is.
  private func append(
    _ operation: ([[UInt8]]) -> DatabaseOperation, _ keys: [[UInt8]], _ node: RegistryNode, _ directory: String
  ) throws -> String? {
    let gate = FeatureGate(node)
    if let doubt = try look(node, { try gate.doubt(about: operation([])) }) { return "\(doubt)" }
    guard node.base.isWritable, !node.base.withholdsFirstNode else {
      return "compact a writer first, and then this node again"
    }
    var rest = keys[...]
    repeat {
      var size = 0
      let part = rest.prefix { exchange(&size, with: size + $0.count) < Self.keyByteCount }
      rest = rest.dropFirst(part.count)
      if node.store.tendReserve() { return Self.lackOfRoom }
      do { try WriteBatch.commit([operation(Array(part))], at: node, gate: gate) } catch StoreError.diskFull {
        return Self.lackOfRoom
      }
    } while !rest.isEmpty
    var patience = WaitDeadline(
      directory: directory, milliseconds: try Settings.timeoutMilliseconds(timeout, default: 60_000))
    // Only a node that cannot write follows the order of another process.
    let (progress, reader) = (CallState(), try RegistryNode(location.openNode(isReadOnly: true)))
    func isSigned() throws -> Bool {
      try reader.base.reload()
      try reader.base.refresh()
      return try progress.isSigned(by: reader)
    }
    while try !reader.store.read(isSigned) {
      guard NodeLock.holder(directory: directory) != nil, patience.wait() else {
        return "run this again when the node and a majority are up"
      }
    }
    return nil
  }

  /// What the database takes on the disk, where it may have holes.
  private static func space(_ directory: String) -> UInt64 {
    Room.taken(by: directory + "/store.db") + Room.taken(by: directory + "/store.db-wal")
  }

  private func report(_ cut: Cut, blockCount: Int, freed: UInt64, staleCount: Int) throws {
    let output = Output.standard()
    if options.json {
      try output.line([
        "historyStart": .integer(Int64(cut.start)), "firstState": .integer(Int64(cut.state)),
        "blocks": .integer(Int64(blockCount)), "freed": .integer(Int64(freed)),
        "overwrittenKept": .integer(Int64(staleCount)), "dryRun": .bool(isDryRun),
      ])
    } else if blockCount == 0 {
      try output.line("The store has no older history than that.")
    } else if isDryRun {
      try output.line("would delete \(counted(blockCount, "block")): history would begin at block \(cut.start)")
    } else {
      try output.line(
        "Deleted \(counted(blockCount, "block")), and freed \(sizeText(freed)). History begins at block \(cut.start).")
    }
    try output.flush()
  }
}
