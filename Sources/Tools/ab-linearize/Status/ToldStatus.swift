import ApplyProgram
import Autobase
import AutobaseClassic
import ByteCoding
import Hypercore
import Registry
import StoreToolKit
import ToolKit

/// The status of a base that no store holds, derived from its oplogs.
///
/// Replays the base in memory with each rule that this program knows: the registry's, and one that appends every
/// value as a block. The right rule produces a system core that the writers name, and blocks that they have signed.
/// If no rule fits, a copy of the system core tells what is signed. Without one, the status covers only the order, as far as
/// the indexers are known.
struct ToldStatus {
  let status: AutobaseStatus
  /// What the logs do not show.
  let unknown: [MoreWait]

  init(_ logs: OpenLogs) throws {
    guard logs.start == nil else {
      throw ToolError(
        .negative,
        "cannot work out the status of the base, because the oldest log entries are missing from the given logs",
        hint: "run `ab-linearize status --store DIR` on the store that the logs come from")
    }
    if logs.copiedBase?.hasGaps == true, let late = try Self.fromLaterState(logs) {
      (status, unknown) = late
      return
    }
    var keys = SystemKeys()
    var messages: [WriterMessages] = []
    var holes: [MoreWait] = []
    for log in logs.inputs {
      var list: [OplogMessage] = []
      for seq in 0..<log.length {
        // A block that is no message ends the readable part of a log.
        guard let message = try? OplogMessage(decoding: log.block(at: seq)) else { break }
        keys.note(message, of: log.key)
        list.append(message)
      }
      messages.append(WriterMessages(key: log.key, messages: list))
      if case let seq = UInt64(list.count), seq < log.length, (try? log.block(at: seq)) == nil {
        holes.append(.hole(at: seq, in: logs.text(log.key)))
      }
    }
    let search = IndexerSearch(logs: logs, systemKeys: keys)
    guard let bootstrap = try search.bootstrap else {
      for log in logs.inputs {
        guard log.length > 0 else { continue }
        guard let block = try? log.block(at: 0) else {
          throw ToolError(
            .negative,
            "cannot work out the status of the base, because block 0 of the "
              + "log \(logs.text(log.key)) is not stored here",
            hints: [logs.wholeCopyCommand.map { "\($0) completes the copy" }].compactMap(\.self))
        }
        do { _ = try OplogMessage(decoding: block) } catch {
          throw UnreadMessage(log: logs.text(log.key), seq: 0, block: block, error, isDecrypted: logs.encryption != nil)
        }
      }
      throw ToolError(
        .negative,
        "cannot work out the status of the base without the log of the "
          + "writer that created it (the bootstrap writer)",
        hint: "include the log whose first log entry refers to no other log entry")
    }
    if !keys.newest.isEmpty, let status = ToldStatus.replay(logs, bootstrap, keys.newest) {
      (self.status, unknown) = (status, holes)
      return
    }
    let indexers = try search.find()
    if case .hidden = indexers, let late = try Self.fromLaterState(logs) {
      (status, unknown) = late
      return
    }
    let state =
      indexers.isUnknown || !holes.isEmpty
      ? nil : search.newestCopy(of: bootstrap).flatMap { CopiedState(logs, system: $0, of: bootstrap) }
    let order = try OrderHistory(messages, epochs: indexers.epochs, keptBytes: 0)
    var status = order.status(of: bootstrap, logs: logs.inputs.map { Checkout(key: $0.key, length: $0.length) })
    for (index, log) in messages.enumerated() {
      status.writers[index].orderedLength = min(status.writers[index].orderedLength, UInt64(log.messages.count))
    }
    status.isEncrypted = logs.encryption != nil
    // While the indexers are unknown, so is which of them must write.
    if indexers.isUnknown || state?.hasOpenValues(in: order) == false { status.wait = .nothing }
    let lacking = try state?.complete(&status, order, logs)
    self.status = status
    // Without values, all views are empty.
    let hasValues = messages.contains { $0.messages.contains { $0.value != nil } }
    unknown = lacking ?? holes + (indexers.isUnknown ? [.indexers] : hasValues ? [.views] : [])
  }

  /// The status of a copy with gaps; nil unless its order can begin after them.
  private static func fromLaterState(_ logs: OpenLogs) throws -> (AutobaseStatus, [MoreWait])? {
    guard let late = try LateCopy(logs), late.order.systemLength > 0,
      let state = CopiedState(logs, system: late.systemKey, of: late.base)
    else { return nil }
    let order = try late.explaining { try late.order.history(keptBytes: 0) }
    try late.warnOfDoubts()
    var status = order.status(of: late.base, logs: logs.inputs.map { Checkout(key: $0.key, length: $0.length) })
    status.isEncrypted = logs.encryption != nil
    if !state.hasOpenValues(in: order) { status.wait = .nothing }
    let holes = order.gaps.compactMap { gap in
      gap.unstored.map { MoreWait.hole(at: $0 - 1, in: logs.text(gap.node.key)) }
    }
    let lacking = try state.complete(&status, order, logs)
    return (status, [.beginning(before: late.order.systemLength, base: late.base)] + holes + lacking)
  }

  private static func replay(_ logs: OpenLogs, _ bootstrap: Fixed32, _ newest: Set<Fixed32>) -> AutobaseStatus? {
    let plain = ClosureApplication(views: [ApplySession.defaultView]) { nodes, host in
      try host.view(ApplySession.defaultView).append(nodes.map(\.value))
    }
    // Values that the registry's rule ignores leave the same system core as those that their own program ignores.
    let registry: [any Application] = (try? logs.verdict()) == .foreign ? [] : [RegistryApplication()]
    for application in registry + [plain] {
      do {
        var replayed = try ReplayedBase(logs, bootstrap: bootstrap, application)
        try replayed.run()
        guard replayed.systemKeys.isSuperset(of: newest) else { continue }
        if try replayed.base.agreesWithSigners() == true { return try replayed.base.status() }
      } catch {
        // The rule does not fit, or the manifest of a writer is missing.
      }
    }
    return nil
  }
}
