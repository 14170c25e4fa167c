package import Transport

/// What a ``Daemon`` runs. Use it only on the event loop, except where a comment says otherwise.
package protocol DaemonService: RPCService {
  /// Nil for a server without a store.
  var host: NodeHost? { get }
  var connectionCount: Int { get set }
  /// The calls that are not answered yet.
  var callCount: Int { get }
  /// Those of them that must be finished even if their callers have gone. Can be read from any thread.
  var unfinishedCount: Int { get }
  /// How long the event loop has been busy with a batch of calls, if that is long. Can be read from any thread.
  var delay: (callCount: Int, time: Duration)? { get }

  /// Called before the first connection.
  func start(on loop: TransportLoop)
  /// Called when the process begins to end.
  func stopWaiting()
  /// Called from the main thread after the last call.
  func stop()
}
