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
  /// It stays the node's own while the node is down.
  let port: ReservedPort
  private(set) var serverKey = Fixed32()
  private var client: RPCClient?
  private let environment: [String: String]

  /// Creates the node's store and starts the node.
  ///
  /// - Parameter isHasty: whether the node soon dials again, and soon takes others for silent. On a busy machine it may
  ///   be wrong about that, so only tests that need nobody to count as up can use it.
  init(bootstrap: Fixed32? = nil, peers: [ClusterNode] = [], options: [String] = [], isHasty: Bool = false) throws {
    port = try ReservedPort()
    environment = isHasty ? ["HYPERTOOLS_TIME_SCALE": "0.2"] : [:]
    let initialize = bootstrap.map { ["--bootstrap", KeyIdentifier.encode($0)] } ?? []
    let result = try store.run("registry-admin", ["init"] + initialize)
    guard result.status == 0 else { throw CommandError("registry-admin init: \(result.messages)") }
    try start(peers: peers, options: options)
  }

  /// Creates the node's store from a backup, as a new writer, and starts the node.
  init(restoring backup: String, peers: [ClusterNode]) throws {
    port = try ReservedPort()
    environment = [:]
    let result = try store.run("registry-admin", ["restore", "--as-writer", backup])
    guard result.status == 0 else { throw CommandError("registry-admin restore: \(result.messages)") }
    try start(peers: peers)
  }

  func start(peers: [ClusterNode] = [], options: [String] = []) throws {
    // The tests say who reaches whom.
    let arguments =
      ["--listen", port.address, "--advertise", "none", "--ack-interval", "10ms"]
      + peers.flatMap { ["--peer", $0.name] } + Tester.options + options
    let server = try Server(store, running: store.command("rpc-serve", arguments, environment: environment))
    self.server = server
    serverKey = server.key
    name = server.name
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
    guard let server else { throw CommandError("the node is not running") }
    let client = try await server.client()
    self.client = client
    return client
  }

  func put(_ name: String) async throws { try await connected().put(.named(name)) }
  func get(_ name: String) async throws -> Entry? { try await connected().get(name) }
  func status() async throws -> Status { try await connected().status() }

  func localKey() async throws -> Fixed32 { try await status().localKey }

  /// Waits until the node has written this text to standard error.
  func waitForMessage(_ text: String) async throws { try await server?.waitForMessage(text) }

  /// Waits until the node's status meets the condition.
  @discardableResult
  func wait(_ what: String, until isReached: (Status) -> Bool) async throws -> Status {
    var last = try await status()
    do {
      try await eventually(what) {
        last = try await status()
        return isReached(last)
      }
    } catch { throw CommandError("\(error); status \(last); said \(server?.messages ?? [])") }
    return last
  }

  /// Waits until the node has these entries.
  func waitForEntries(_ names: [String]) async throws {
    for name in names { try await eventually("the entry \(name)") { try await get(name) != nil } }
  }

  // MARK: Operating

  /// Runs `registry-admin` on the node's store, with ten times its usual patience for the nodes.
  func admin(_ arguments: [String]) throws -> Command.Result {
    try store.run("registry-admin", arguments, environment: ["HYPERTOOLS_TIME_SCALE": "10"])
  }

  func admin(_ arguments: String...) throws -> Command.Result { try admin(arguments) }

  /// Waits until the node counts so many writers as silent, and all others as up.
  func waitUntilSilent(_ count: Int) throws {
    try eventually("\(count) silent writers") {
      let states = try (JSON(parsing: admin("status", "--json").output)["writers"]?.array ?? []).map { $0["up"]?.bool }
      return !states.contains(nil) && states.count { $0 == false } == count
    }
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
  static func make(isHasty: Bool = false) async throws -> Cluster {
    let a = try ClusterNode(isHasty: isHasty)
    let base = try await a.status().baseKey
    let b = try ClusterNode(bootstrap: base, peers: [a], isHasty: isHasty)
    try await add(b, at: a)
    let c = try ClusterNode(bootstrap: base, peers: [a, b], isHasty: isHasty)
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
        let status = try JSON(parsing: node.admin("status", "--json").output)
        return status["peers"]?.array?.allSatisfy { $0["connected"] == true } == true
          && status["writers"]?.array?.allSatisfy { $0["name"]?.string != nil } == true
      }
    }
  }

  /// Adds a node as a writer, with a command that changes the store of a running node.
  static func add(_ node: ClusterNode, at other: ClusterNode) async throws {
    let key = KeyIdentifier.encode(try await node.localKey())
    let result = try other.admin("add-writer", key)
    guard result.status == 0 else { throw CommandError("registry-admin add-writer: \(result.messages)") }
    try await node.waitForMessage("I have become an indexer to the autobase")
  }

  /// Starts a node again with the same peers as at first.
  func restart(_ index: Int) throws { try nodes[index].start(peers: Array(nodes[..<index])) }

  /// Waits until the nodes have the same view, indexed and signed to its end, and compares its blocks.
  static func expectEqualViews(_ nodes: [ClusterNode]) async throws {
    var states: [Status] = []
    var contents: Set<[[UInt8]]> = []
    do {
      try await eventually("one view") {
        states = []
        for node in nodes { states.append(try await node.status()) }
        let (key, length) = (states[0].viewKey, states[0].viewLength)
        guard states.allSatisfy({ $0.viewKey == key && $0.viewLength == length && $0.signedLength == length }) else {
          return false
        }
        // After a fast-forward, a node has yet to download the blocks.
        do { contents = Set(try nodes.map { try $0.viewBlocks() }) } catch LogError.blockNotAvailable { return false }
        // A node may have gone on meanwhile.
        return contents.allSatisfy { $0.count == length }
      }
    } catch { throw CommandError("\(error): \(states.map { "\($0)" }.joined(separator: "\n"))") }
    #expect(contents.count == 1)
  }
}

extension ClusterNode {
  /// All blocks of the view.
  fileprivate func viewBlocks() throws -> [[UInt8]] {
    let opened = try Corestore(directory: store.path, options: StoreOptions(isReadOnly: true))
    return try opened.read {
      let node = try RegistryNode(opened)
      let view = try node.base.view(RegistryView.name).snapshot()
      return try (0..<view.length).map { try view.block(at: $0) }
    }
  }
}
