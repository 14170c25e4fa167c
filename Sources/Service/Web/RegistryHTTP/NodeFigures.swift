public import RegistryNode

/// What the server tells about itself and its node.
public protocol NodeObserver: AnyObject, Sendable {
  /// The node that the server runs. ``Router`` reads it while it handles a request.
  var node: RegistryNode { get }
  func status() throws -> NodeStatus
  var figures: NodeFigures { get }
}

/// Numbers about a server since it was started.
public struct NodeFigures: Sendable {
  public struct CallKind: Hashable, Sendable {
    public var method: String
    /// The code of the failure; `OK` for none.
    public var code: String

    public init(method: String, code: String) {
      self.method = method
      self.code = code
    }
  }

  /// Connections with calls and logs.
  public var connectionCount = 0
  /// Calls that wait for another process, for blocks, or for a command.
  public var waitingCallCount = 0
  /// Answered calls, those over HTTP included.
  public var callCounts: [CallKind: UInt64] = [:]
  public var storeByteCount: UInt64 = 0
  /// On the disk of the store; nil when the system does not say.
  package var freeByteCount: UInt64?
  /// Without the trash, which the status has.
  package var space: StoreSpace?
  /// How long the view waits for signatures.
  public var signing = SigningClock()
  /// Name and version of the program.
  public var software = ""

  public init() {}
}
