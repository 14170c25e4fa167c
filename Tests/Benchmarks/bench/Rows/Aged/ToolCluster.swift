import CompactEncoding
import HypercoreCrypto
import Registry
import Transport

/// Three indexers of a registry, and what an operator and the callers do with them over the years.
final class ToolCluster {
  private(set) var nodes: [ToolNode]
  /// The records that the registry must have.
  private(set) var entries: [Entry]
  /// The founder, which is never replaced.
  var first: ToolNode { nodes[0] }

  private unowned let workspace: Workspace
  private let loop = TransportLoop()
  private var position = 0

  /// Forms the cluster, and then loads the records.
  init(_ workspace: Workspace, entries: [Entry]) throws {
    self.workspace = workspace
    self.entries = entries
    nodes = [try ToolNode(workspace)]
    try first.start(peers: [])
    for _ in 0..<2 {
      let node = try ToolNode(workspace, joining: first.baseKey)
      try start(node)
      nodes.append(node)
      try first.admin("add-writer", node.localKey)
      try settle()
    }
    try NodeCaller(first, on: loop).call("local/put-entry", each: entries.map { $0.encoded() })
    try settle()
  }

  // MARK: The operator

  /// Starts a node, which dials all running members.
  func start(_ node: ToolNode) throws { try node.start(peers: nodes.compactMap(\.server)) }

  /// Waits until the nodes are the indexers, are connected, and have the same signed view.
  func settle() throws {
    let callers = try nodes.map { try NodeCaller($0, on: loop) }
    try waitUntil("the nodes agree") {
      let states = try callers.map { try $0.status() }
      let keys = Set(states.map(\.localKey))
      return states.allSatisfy { state in
        let indexers = Set((state.writers ?? []).filter { $0.isIndexer && !$0.isRemoved }.map(\.key))
        let hasSameView = state.viewKey == states[0].viewKey && state.viewLength == states[0].viewLength
        let isConnected = state.peers >= UInt64(nodes.count - 1)
        return indexers == keys && hasSameView && isConnected && state.signedLength == state.viewLength
      }
    }
    for node in nodes {
      try node.admin("status", "--wait-synced", "--wait-indexed", "--timeout", "5m")
    }
  }

  /// Compacts each node while it runs.
  func compact() throws {
    for node in nodes {
      try settle()
      try node.compact()
    }
    try settle()
  }

  /// Loses a member with its store, and lets a new node take its place.
  func replace(at index: Int) throws {
    try settle()
    let lost = nodes[index]
    lost.discard(in: workspace)
    let node = try ToolNode(workspace, joining: first.baseKey)
    try start(node)
    try node.admin("status", "--wait-synced", "--timeout", "5m")
    // The lost member counts as up until it has been silent for ten seconds.
    try first.admin("rotate", "--live", lost.localKey, node.localKey)
    nodes[index] = node
    try settle()
  }

  /// Lets a new node fetch the registry, and discards that node.
  ///
  /// - Returns: the milliseconds from the start of the node until it had all records.
  func visit() throws -> Double {
    let expected = try first.records()
    let node = try ToolNode(workspace, joining: first.baseKey)
    defer { node.discard(in: workspace) }
    let time = try milliseconds {
      try start(node)
      try node.admin("status", "--wait-synced", "--timeout", "5m")
    }
    // A stopped node cannot fetch what the comparison would miss.
    node.stop()
    guard try node.records() == expected else { throw BenchError("a node that has joined lacks records") }
    return time
  }

  // MARK: The callers

  /// The index of another record. The step is a prime, so that the calls spread over all records.
  private func nextIndex() -> Int {
    position = (position + 7_919) % entries.count
    return position
  }

  /// Gives another record a new drive, as a new version of a model would.
  private func nextChange() -> [UInt8] {
    let index = nextIndex()
    entries[index].driveKey = Blake2b.hash(entries[index].driveKey.bytes)
    return entries[index].encoded()
  }

  /// Overwrites records one after the other, each when the one before is signed.
  ///
  /// - Returns: the milliseconds of each put, until it was signed.
  func overwrite(_ count: Int, at node: ToolNode? = nil) throws -> [Double] {
    let caller = try NodeCaller(node ?? first, on: loop)
    return try (0..<count).map { _ in
      let request = nextChange()
      return try milliseconds {
        try caller.call("local/put-entry", request)
        try caller.call("wait-signed")
      }
    }
  }

  func overwriteInBulk(_ count: Int) throws {
    let requests = (0..<min(count, entries.count)).map { _ in nextChange() }
    try NodeCaller(first, on: loop).call("local/put-entry", each: requests)
    try settle()
  }

  /// Deletes records, and puts each again under a new name.
  func rename(_ count: Int) throws {
    let indexes = (0..<min(count, entries.count)).map { _ in nextIndex() }
    let caller = try NodeCaller(first, on: loop)
    try caller.call("local/delete-entry", each: indexes.map { EntryName(entries[$0].name).encoded() })
    for index in indexes { entries[index].name += "-next" }
    try caller.call("local/put-entry", each: indexes.map { entries[$0].encoded() })
    try settle()
  }

  /// Reads records by name at the first node, and returns the milliseconds of each read.
  func read(_ count: Int) throws -> [Double] {
    let caller = try NodeCaller(first, on: loop)
    return try (0..<count).map { _ in
      let entry = entries[nextIndex()]
      let request = EntryName(entry.name).encoded()
      var reply: [UInt8] = []
      let time = try milliseconds { reply = try caller.call("local/get-entry", request) }
      guard try EntryResult(decoding: reply).entry?.driveKey == entry.driveKey else { throw Entries.missing }
      return time
    }
  }
}
