import ApplyProgram
import Autobase
import AutobaseClassic
import ByteCoding
import Hypercore
import Registry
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
        .negative, "these logs lack their beginning", hint: "`ab-linearize status --store DIR` asks their store")
    }
    var keys = SystemKeys()
    var messages: [WriterMessages] = []
    for log in logs.inputs {
      var list: [OplogMessage] = []
      for seq in 0..<log.length {
        // A block that is no message ends the readable part of a log.
        guard let message = try? OplogMessage(decoding: log.block(at: seq)) else { break }
        keys.note(message, of: log.key)
        list.append(message)
      }
      messages.append(WriterMessages(key: log.key, messages: list))
    }
    let search = IndexerSearch(logs: logs, systemKeys: keys)
    guard let bootstrap = try search.bootstrap else {
      throw ToolError(
        .negative, "the log of the bootstrap writer is missing",
        hint: "it is the log whose first log entry refers to no other one")
    }
    if let newest = keys.newest, let status = ToldStatus.replay(logs, bootstrap, newest) {
      (self.status, unknown) = (status, [])
      return
    }
    let indexers = try search.find()
    let state = indexers.isUnknown ? nil : keys.newest.flatMap { CopiedState(logs, system: $0, of: bootstrap) }
    let counted = state?.counted(messages) ?? messages
    // A log that is counted whole keeps its length, so that a block that cannot be read is reported.
    let lengths = zip(logs.inputs, zip(messages, counted)).map { log, read in
      Checkout(
        key: log.key,
        length: read.0.messages.count == read.1.messages.count ? log.length : UInt64(read.1.messages.count))
    }
    let order = try OrderHistory(counted, epochs: indexers.epochs, keptBytes: 0)
    var status = order.status(of: bootstrap, logs: lengths)
    status.isEncrypted = logs.encryption != nil
    // While the indexers are unknown, so is which of them must write.
    if indexers.isUnknown { status.wait = .nothing }
    let lacking = try state?.complete(&status, counted, logs)
    self.status = status
    // Without values, all views are empty.
    let hasValues = messages.contains { $0.messages.contains { $0.value != nil } }
    unknown = lacking ?? (indexers.isUnknown ? [.indexers] : hasValues ? [.views] : [])
  }

  private static func replay(_ logs: OpenLogs, _ bootstrap: Fixed32, _ newest: Fixed32) -> AutobaseStatus? {
    let plain = ClosureApplication(views: [ApplySession.defaultView]) { nodes, host in
      try host.view(ApplySession.defaultView).append(nodes.map(\.value))
    }
    for application in [RegistryApplication(), plain] as [any Application] {
      do {
        var replayed = try ReplayedBase(logs, bootstrap: bootstrap, application)
        try replayed.run()
        guard replayed.systemKeys.contains(newest) else { continue }
        if try replayed.base.agreesWithSigners() == true { return try replayed.base.status() }
      } catch {
        // The rule does not fit, or the manifest of a writer is missing.
      }
    }
    return nil
  }
}
