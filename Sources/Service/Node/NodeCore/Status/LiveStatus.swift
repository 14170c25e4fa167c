public import ByteCoding
package import HypercoreCrypto
import Registry

/// What only a running node knows: its connections, what its peers have, and which nodes are up. The node sends it as
/// JSON.
public struct LiveStatus: Sendable {
  public struct Node: Sendable {
    package enum Route: String, Sendable {
      case direct
      /// The node's cards arrive only through other nodes.
      case indirect
      /// The route has been indirect for longer than it takes to connect.
      case cutOff = "cut-off"
    }

    /// The key of the log that the node writes.
    public var key: Fixed32
    /// The name that people give the node; nil when it sent none.
    public var name: String?
    /// The public key of the node's server.
    public var server: Fixed32?
    /// Name and version of the node's program.
    public var software: String?
    /// The ids of the operations that the node knows.
    public var operations: [UInt64]?
    public var presence = NodePresence.unknown
    /// Milliseconds since the node was last heard of; nil when it was not heard of since the running node started.
    public var silence: UInt64?
    /// How the node's cards arrive; nil unless it is up and sends cards.
    package var route: Route?
    /// Whether the node keeps the registry private; nil if it sends no heartbeats, as a JavaScript node.
    package var isPrivate: Bool?
    /// See ``NodeCard/parting``.
    package var parting: Checkout?
    /// By how many milliseconds the node's clock is ahead; nil unless it is known to be far off.
    package var clockSkew: Int64?
    /// The programs that the node has; nil if its card does not list them.
    var programs: ProgramList?
    /// The settings that the node enforces; nil if it has none, or does not say.
    package var settings: SettingStamps?
    /// Whether the node is known to run with `--backup`.
    package var makesBackups = false
    /// See ``Contact/tools``. Not in the JSON.
    package var tools: Fixed32?
    /// Nil if the node can vote, or does not say.
    package var voteObstacle: VoteObstacle?

    /// Creates a node from its last card. `card` is nil when it never sent one, like the nodes of other programs.
    public init(key: Fixed32, card: NodeCard?) {
      self.key = key
      name = card?.name.description
      server = card?.server
      software = card?.software
      operations = card?.operations
      isPrivate = card?.contact?.privacy.isPrivate
      parting = card?.parting
      settings = card?.capabilities?.settings
      programs = card?.capabilities?.programs
      makesBackups = card?.capabilities?.makesBackups == true
      (tools, voteObstacle) = (card?.contact?.tools, card?.capabilities?.voteObstacle)
    }
  }

  /// A peer that the node keeps a connection to.
  public struct Peer: Sendable {
    /// The peer's key and address.
    public var name: String
    public var isConnected: Bool
    /// The state of the connection, one line for people.
    public var state: String
    public var connectionCount: Int
    /// Whether the operator has named the peer, and it has turned out to have nothing of the registry.
    package var isForeign = false

    public init(name: String, isConnected: Bool, state: String, connectionCount: Int) {
      self.name = name
      self.isConnected = isConnected
      self.state = state
      self.connectionCount = connectionCount
    }
  }

  /// A connected peer that may be a member without heartbeats, such as a JavaScript node.
  package struct PlainPeer: Sendable {
    package let server: Fixed32
    /// Whether the node would let it in if the database were private.
    package let isKnown: Bool

    package init(server: Fixed32, isKnown: Bool) { (self.server, self.isKnown) = (server, isKnown) }
  }

  /// Why the node cannot use its store.
  public struct StoreProblem: Sendable, Hashable {
    /// What happened.
    public var text: String
    /// What to do about it; nil when that is unknown.
    public var remedy: String?

    public init(_ text: String, remedy: String? = nil) {
      self.text = text
      self.remedy = remedy
    }

    package init(_ failure: RegistryFailure) {
      if case .store(let text, let remedy, _) = failure {
        self.init(text, remedy: remedy)
      } else {
        self.init("\(failure)")
      }
    }
  }

  /// All logs that the node replicates.
  public var logs: [NodeStatus.Log] = []
  /// The peers that the node was told to connect to.
  public var peers: [Peer] = []
  /// The members and other nodes that were heard of; nil from a stage that does not talk to peers.
  public var nodes: [Node]?
  /// Number of connections that replicate logs.
  public var replicatingCount = 0
  /// How many clients that came through the DHT were turned away because there were too many at a time.
  public var turnedAwayCount = 0
  /// Why the node's search in a DHT has led to no other node; nil without a DHT, and while a peer is connected.
  public var search: NodeWait?
  /// Why the node cannot write to its store, or why it cannot continue.
  public var storeProblem: StoreProblem?
  /// For how many milliseconds changes have waited while none was signed; nil unless that is longer than votes take.
  package var standstill: UInt64?
  /// See ``CardExchange/isShutOut``. Only the node itself needs it, so it is not in the JSON.
  package var isShutOut = false
  /// Whether the node started only seconds ago. Not in the JSON.
  package var isStarting = false
  /// Why the node cannot apply the next operation.
  package var programProblem: String?
  /// What a node with `--cluster` waits for while it is not a full member.
  package var joining: String?
  /// The file of `--cluster-secret`, and what is wrong with it or with those of the other members.
  package var secretFile: String?
  package var secretWaits: [NodeWait] = []
  /// The problems that the node's process has outside its store, as with its audit log or its permissions files.
  package var processWaits: [NodeWait] = []
  /// The writers to whose nodes this node's own options or files give a permission.
  package var permittedWriters: [Fixed32] = []
  /// The state of the model replicas; nil while the registry has no versions, and the node follows no drives.
  package var copies: ReplicaStatus?
  /// By member, the versions that it has and no other member that is up, in words; nil until the node has read all versions.
  package var lastReplicas: [Fixed32: String]?
  /// Whether the store began empty, and still lacks replicas that fit and that a connected member has.
  package var awaitsReplicas = false
  package var plainPeers: [PlainPeer] = []
  /// The peers that were turned away lately, and have not been admitted since.
  package var refusedPeers: [RefusedPeer] = []
  /// The logs of writers that no connected peer can continue, with their lengths.
  package var exhaustedLogs: [Fixed32: UInt64] = [:]
  package var scrub: ScrubReport?
  /// The scheduled jobs; nil for one that the node does not run.
  package var backup: JobStatus?
  package var compaction: JobStatus?
  /// The time on the node's clock, in milliseconds since 1970, so that all who ask for its status judge ages alike.
  package var clock: UInt64?
  /// The addresses `HOST:PORT` at which the node accepts peers and callers. Paths of Unix sockets are not disclosed.
  package var listening: [String] = []
  /// The URL at which the node answers HTTP, unless that is a Unix socket.
  package var http: String?
  package var https: HTTPSStatus?
  /// The addresses that the node advertises to other members. `dht` is its `--dht`, or empty.
  package var addresses: [String] = []
  package var dht = ""
  /// The server keys of the private peers that do not admit the node.
  package var closedDoors: [Fixed32] = []
  /// The connected clones and nodes of other clusters.
  package var isolations: [NodeWait] = []
  /// Whether the node can be reached through its DHT; nil without a DHT.
  package var reach: ReachStatus?

  package init() {}

  /// The problems that stop all work of the node: a failing store or program.
  package var obstacles: [NodeWait] {
    [
      storeProblem.map { NodeWait(.store, "the store: \($0)") },
      programProblem.map { NodeWait(.program, "a program: \($0)") },
    ]
    .compactMap(\.self)
  }
}

extension LiveStatus.StoreProblem: CustomStringConvertible {
  /// One line for people.
  public var description: String { remedy.map { "\(text); \($0)" } ?? text }
}
