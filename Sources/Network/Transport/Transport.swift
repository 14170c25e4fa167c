internal import NIOCore
package import NIOPosix
internal import Synchronization

/// # Transport
///
/// TCP, UDP and Unix sockets for the protocol state machines: the only module that touches the network. A connection is a
/// secure stream (Noise XX) with a muxer on it. All its work happens on one event loop, so neither this code nor a
/// session needs a lock.
///
/// ```
/// socket → SecureStream → Protomux → ConnectionSession, mostly a ConnectionRouter of ConnectionParts: RPC,
/// replication, …
///        ←              ←          ← one write for everything that one read caused
/// ```
///
/// Either side of a connection may serve and call. ``Listener`` accepts connections, ``Connector`` starts one, and
/// ``PeerKeeper`` keeps connections to a list of peers alive.
///
/// ``DatagramSocket`` carries protocols that need no connection, over UDP. ``DHTEndpoint`` uses one to find peers of which
/// only the key is known, and to connect to them.
///
/// What a peer cannot do:
///
/// * keep a connection without proving its key: the handshake has a deadline, and each of its frames a fixed length;
/// * keep an idle connection: after ``TransportSettings/idleTimeoutMilliseconds`` without a byte it is closed, unless
///   one side owes the other an answer, which may take as long as it needs;
/// * make this side buffer more than one frame of ``TransportSettings/maximumFrameByteCount``, or, together with the
///   other connections, more than ``TransportSettings/maximumBufferedByteCount``;
/// * pile up answers that it does not read: while the socket takes no more output, this side reads no calls, and
///   replication requests wait, unanswered, in queues of a bounded length. A connection that only receives is still
///   read, so that two sides that both send much do not block each other.
///
/// ``RPCServer`` passes all requests that arrived on any connection since the last batch to the service as one batch
/// and writes their replies together, so that a service can make a batch durable with one fsync.
public enum TransportOverview {}

/// The thread that runs the connections.
public final class TransportLoop: Sendable {
  package let group: MultiThreadedEventLoopGroup
  package let turns: Turns
  private let endpoint = Mutex<DHTEndpoint?>(nil)

  /// Finds the peers of which only the key is known: those at the address ``TransportAddress/dht``. Without it they cannot
  /// be reached, and nothing is ever sent to a DHT.
  public var dht: DHTEndpoint? {
    get { endpoint.withLock { $0 } }
    set { endpoint.withLock { $0 = newValue } }
  }

  /// A thread for all connections of a program that needs no thread of its own for them. It runs until the program ends.
  public static let shared = TransportLoop()

  /// Starts the thread after checking that the few files it needs can be opened.
  ///
  /// - Throws: `system` with the reason when they cannot. ``init()`` would end the process then.
  public static func start() throws(TransportError) -> TransportLoop {
    // Three for the thread, three for those that wait for it, a listening socket, and a connected one.
    try OpenFiles.check(8)
    return TransportLoop()
  }

  /// Starts the thread. Ends the process when the system allows it no more files; see ``start()``.
  public init() {
    group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
    turns = Turns(group.any())
  }

  /// Ends the thread. Connections that are still open are dropped.
  public func shutdown() async {
    await dht?.close()
    dht = nil
    try? await group.shutdownGracefully()
  }

  /// The time in milliseconds on the clock of connections.
  public static var now: UInt64 { milliseconds() }

  /// Runs `body` on the thread.
  public func execute(_ body: @escaping @Sendable () -> Void) { group.any().execute(body) }

  /// Ends the process unless this is the thread: state that belongs to it has no locks.
  package func assertOnThread() { group.any().preconditionInEventLoop() }
}

func milliseconds() -> UInt64 { NIODeadline.now().uptimeNanoseconds / 1_000_000 }
