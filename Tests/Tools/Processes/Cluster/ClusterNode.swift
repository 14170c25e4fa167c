import Autobase
import CompactEncoding
import Corestore
import Glibc
import Hypercore
import HypercoreCrypto
import JSON
import Registry
import RegistryNode
import TestSupport
import Testing
import Transport

/// A node of a cluster: a process that can be killed, and started again with the same store and address.
final class ClusterNode {
  let store = Store()
  private(set) var server: Server?
  /// The node's name for callers and peers, `KEY@ADDRESS`.
  private(set) var name = ""
  private(set) var address: TransportAddress?
  private(set) var serverKey = Fixed32()
  private var client: RPCClient?
  private let bootstrap: Fixed32?

  /// Creates the node's store and starts the node.
  init(bootstrap: Fixed32? = nil, peers: [ClusterNode] = [], options: [String] = []) throws {
    self.bootstrap = bootstrap
    let initialize = bootstrap.map { ["--bootstrap", KeyIdentifier.encode($0)] } ?? []
    let result = try store.run("registry-admin", ["init"] + initialize)
    guard result.status == 0 else { throw CommandError("registry-admin init: \(result.messages)") }
    try start(peers: peers, options: options)
  }

  /// Creates the node's store from a backup, as a new writer, and starts the node.
  init(restoring backup: String, peers: [ClusterNode]) throws {
    bootstrap = nil
    let result = try store.run("registry-admin", ["restore", "--as-writer", backup])
    guard result.status == 0 else { throw CommandError("registry-admin restore: \(result.messages)") }
    try start(peers: peers)
  }

  func start(peers: [ClusterNode] = [], options: [String] = []) throws {
    let listen = address.map { "\($0)" } ?? "127.0.0.1:0"
    let server = try Server(
      store,
      ["--listen", listen, "--ack-interval", "10ms"] + peers.flatMap { ["--peer", $0.name] } + options)
    self.server = server
    address = server.addresses[0]
    serverKey = server.key
    name = "\(KeyIdentifier.encode(server.key))@\(server.addresses[0])"
  }

  /// Kills the process, like a power failure.
  func crash() throws {
    client = nil
    server?.process.signal(SIGKILL)
    _ = try server?.process.finish()
    server = nil
  }

  /// Stops the process as an operator does.
  func stop() throws {
    client = nil
    try server?.stop()
    server = nil
  }

  // MARK: Calling

  private func connected() async throws -> RPCClient {
    if let client { return client }
    guard let address else { throw CommandError("the node was never started") }
    var generator = SystemRandomNumberGenerator()
    let client = try await RPCClient.connect(
      on: Server.loop, to: address, serverKey: serverKey, keyPair: KeyPair(using: &generator))
    self.client = client
    return client
  }

  func put(_ name: String) async throws { try await connected().put(.named(name)) }
  func get(_ name: String) async throws -> Entry? { try await connected().get(name) }
  func status() async throws -> Status { try await connected().status() }

  /// Closes the connection; the next call opens a new one.
  func disconnect() {
    client?.close()
    client = nil
  }

  func localKey() async throws -> Fixed32 { try await status().localKey }

  /// Waits until the node has written this text to standard error.
  func waitForMessage(_ text: String) async throws { try await server?.waitForMessage(text) }

  /// Waits until the node's status meets the condition.
  @discardableResult
  func wait(
    _ what: String, milliseconds: Int = 20_000, until isReached: (Status) -> Bool
  ) async throws -> Status {
    let end = ContinuousClock.now + .milliseconds(milliseconds)
    var last: Status?
    while ContinuousClock.now < end {
      let status = try await status()
      if isReached(status) { return status }
      last = status
      try await Task.sleep(for: .milliseconds(5))
    }
    throw CommandError("\(what) did not come; status \(String(describing: last)); said \(server?.messages ?? [])")
  }
}

extension Status {
  var indexerCount: Int { (writers ?? []).count { $0.isIndexer } }
}

/// Three nodes of one registry, all of them indexers.
struct Cluster {
  let nodes: [ClusterNode]

  var a: ClusterNode { nodes[0] }
  var b: ClusterNode { nodes[1] }
  var c: ClusterNode { nodes[2] }

  /// Creates a registry, and adds two nodes as in the workshop. The second one connects to the first, the third one to
  /// both.
  static func make() async throws -> Cluster {
    let a = try ClusterNode()
    let base = try await a.status().baseKey
    let b = try ClusterNode(bootstrap: base, peers: [a])
    try await add(b, at: a)
    let c = try ClusterNode(bootstrap: base, peers: [a, b])
    try await add(c, at: a)
    let cluster = Cluster(nodes: [a, b, c])
    try await waitUntilFormed(cluster.nodes)
    return cluster
  }

  /// Waits until all nodes are indexers, are connected to their peers, and have each other's cards.
  ///
  /// A node dials each peer after a random wait, so it can become an indexer through one peer before it has reached
  /// the other. If it is killed then, that peer sees no connection end, and counts it as up for a minute by its vote.
  static func waitUntilFormed(_ nodes: [ClusterNode]) async throws {
    for node in nodes {
      try await node.wait("\(nodes.count) indexers") { $0.indexerCount == nodes.count }
      try eventually("\(node.name) has met all others") {
        let status = try JSON(parsing: node.store.admin("status", "--json").output)
        return status["peers"]?.array?.allSatisfy { $0["connected"] == true } == true
          && status["writers"]?.array?.allSatisfy { $0["name"]?.string != nil } == true
      }
    }
  }

  /// Adds a node as a writer, with a command that changes the store of a running node.
  static func add(_ node: ClusterNode, at other: ClusterNode) async throws {
    let key = KeyIdentifier.encode(try await node.localKey())
    let result = try other.store.run("registry-admin", ["add-writer", key])
    guard result.status == 0 else { throw CommandError("registry-admin add-writer: \(result.messages)") }
    try await node.waitForMessage("I have become an indexer to the autobase")
  }

  /// Starts a node again with the same peers as at first.
  func restart(_ index: Int) throws { try nodes[index].start(peers: Array(nodes[..<index])) }

  /// Waits until the nodes have the same view, indexed and signed to its end, and compares its blocks.
  static func expectEqualViews(_ nodes: [ClusterNode], milliseconds: Int = 30_000) async throws {
    let end = ContinuousClock.now + .milliseconds(milliseconds)
    while true {
      var found: Set<[UInt8]> = []
      var isSettled = true
      for node in nodes {
        let status = try await node.status()
        isSettled = isSettled && status.viewLength == status.signedLength
        found.insert(status.viewKey.bytes + "\(status.viewLength)".utf8)
      }
      if isSettled, found.count == 1 { break }
      guard ContinuousClock.now < end else {
        var texts: [String] = []
        for node in nodes { texts.append("\(try await node.status())") }
        throw CommandError("the nodes did not come to one view: \(texts.joined(separator: "\n"))")
      }
      try await Task.sleep(for: .milliseconds(10))
    }
    var contents: Set<[[UInt8]]> = []
    for node in nodes { contents.insert(try await node.viewBlocks(until: end)) }
    #expect(contents.count == 1)
  }
}

extension ClusterNode {
  /// All blocks of the view. After a fast-forward, this waits until the node has downloaded them.
  func viewBlocks(until end: ContinuousClock.Instant) async throws -> [[UInt8]] {
    while true {
      do { return try storedViewBlocks() } catch LogError.blockNotAvailable where ContinuousClock.now < end {
        try await Task.sleep(for: .milliseconds(10))
      }
    }
  }

  private func storedViewBlocks() throws -> [[UInt8]] {
    let opened = try Corestore(directory: store.path, options: StoreOptions(isReadOnly: true))
    return try opened.read {
      let node = try RegistryNode(opened)
      let view = try node.base.view(RegistryView.name).snapshot()
      return try (0..<view.length).map { try view.block(at: $0) }
    }
  }
}
