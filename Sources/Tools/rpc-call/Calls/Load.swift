import ByteCoding
import RegistryCalls
import Synchronization
import ToolKit
import TransportToolKit

/// A batch of writes that is sent under a name. Each node notes the writes of that name, so that they alone can be undone.
final class Load: Sendable {
  private struct Servers {
    /// The keys of the servers that may have stored a write.
    var called: Set<Fixed32> = []
    /// Whether a server has not understood the name, so that writes were sent without it.
    var hasUnnamedWrites = false
  }

  private let runName: LoadName
  /// The name of all runs that begin with the same request under the same key; nil without a key.
  private let sharedName = Mutex<LoadName?>(nil)
  private let isOfStore: Bool
  /// The thread that handles signals reads them, too.
  private let servers = Mutex(Servers())

  /// Nil unless the name is of use: a user at a terminal is told of the undo, and only a named write is reported as a
  /// repeat under a key that `--once` has made up.
  ///
  /// - Parameter mayStopMidway: whether an invalid request may end the load after some writes. Every user is then told of the undo.
  init?(_ lookup: MethodLookup, mayStopMidway: Bool = false) {
    let (kind, settings) = (lookup.coding.kind, lookup.settings)
    let writesRecords = kind.isAboutRecords && kind.effect != .reads && !kind.changesMembers
    let resumesRun = settings.once.map { $0.isOfUser && $0.key == nil } == true
    guard writesRecords, Terminal.errorIsTerminal || resumesRun || mayStopMidway else { return nil }
    var generator = SystemRandomNumberGenerator()
    runName = LoadName(using: &generator)
    isOfStore = settings.isOfStore
  }

  /// The name to send.
  var name: LoadName { sharedName.withLock { $0 }.map { LoadName(runName, and: $0) } ?? runName }

  /// To be called before anything is sent, with the series of the first request's id.
  func noteSeries(_ series: [UInt8]) { sharedName.withLock { $0 = LoadName(series: series) } }

  func noteCalls(to server: ServerArgument) { servers.withLock { _ = $0.called.insert(server.key) } }

  func noteUnknownName() { servers.withLock { $0.hasUnnamedWrites = true } }

  /// How to undo what was sent so far; nil if nobody is to be told.
  ///
  /// - Parameters:
  ///   - isResumed: whether requests were skipped as repeats. Only then are earlier runs a part of this load, since a
  ///     key can be used again after it has expired.
  ///   - isHalted: whether an invalid request has ended the load.
  func advice(isResumed: Bool, isHalted: Bool = false) -> String? {
    let servers = servers.withLock { $0 }
    guard Terminal.errorIsTerminal || isHalted, !servers.called.isEmpty else { return nil }
    guard !servers.hasUnnamedWrites else {
      return "this load cannot be undone separately from other writes, because a server did not record which "
        + "writes belong to it; for other ways to undo writes, see \"diff\" in hdb-view(1)"
    }
    let count = servers.called.count
    let shared = isResumed ? sharedName.withLock { $0 } : nil
    let command = QuotedCommand(
      "hdb-view diff --undo --load \(LoadReference(shared ?? runName, nodeCount: count))",
      at: isOfStore && count == 1 ? .here : .elsewhere)
    let limit =
      shared == nil
      ? ""
      : ". The undo also covers an earlier run with this idempotency key, if that run was on a "
        + "terminal, began with the same request and called the same node"
    guard count > 1 else {
      return (isOfStore ? "" : "at the node that was called, ") + "\(command) prints the writes that undo this load"
        + limit
    }
    return "this load was sent to \(count) nodes; to print the writes that undo it, run \(command) "
      + "at each of those nodes, beginning with the node that was called last" + limit
  }
}
