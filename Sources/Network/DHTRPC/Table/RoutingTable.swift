import ByteCoding

/// A node in the table, with when it was heard of, in ticks.
struct TableNode: Sendable {
  let address: DHTAddress
  let id: Fixed32
  /// When it came into the table.
  var added: Int
  /// When it was last pinged or heard.
  var pinged: Int
  /// When it last reported this node's own address.
  var sampled: Int?
  /// Whether another node said that it is down.
  var wasHinted = false
  /// When it was last heard, in milliseconds.
  var heard: UInt64
  /// Grows with each time that a node of the table is heard.
  var order: UInt64 = 0
}

/// The nodes that this one knows: many of those that are close to it, few of the others (docs/reference/formats/dht.md §6).
struct RoutingTable: Sendable {
  /// The place in the id space from which the table is seen: this node's id, or a random one.
  let center: Fixed32
  /// For each number of first bits that are equal to those of the center: nodes by their ids. Empty ones at the end are
  /// left out.
  private var buckets: [[TableNode]] = []
  private var lastOrder: UInt64 = 0
  private(set) var count = 0

  /// Most nodes in a bucket, and in an answer.
  static let bucketSize = 20

  init(center: Fixed32) { self.center = center }

  /// Adds a node. Returns false when it is there already, is the center, or has no room.
  mutating func add(_ node: TableNode) -> Bool {
    let bucket = Distance(center, node.id).commonBits
    guard bucket < 256 else { return false }
    while buckets.count <= bucket { buckets.append([]) }
    guard buckets[bucket].count < Self.bucketSize else { return false }
    let place = buckets[bucket].firstIndex { $0.id >= node.id } ?? buckets[bucket].count
    guard place == buckets[bucket].count || buckets[bucket][place].id != node.id else { return false }
    buckets[bucket].insert(node, at: place)
    count += 1
    lastOrder += 1
    buckets[bucket][place].order = lastOrder
    return true
  }

  /// Changes a node in its place. Returns false when it is not in the table.
  @discardableResult
  mutating func update(_ id: Fixed32, _ change: (inout TableNode) -> Void) -> Bool {
    guard let bucket = bucket(of: id), let place = buckets[bucket].firstIndex(where: { $0.id == id }) else {
      return false
    }
    change(&buckets[bucket][place])
    return true
  }

  /// Makes a node the newest one.
  mutating func hear(_ id: Fixed32) {
    lastOrder += 1
    let order = lastOrder
    update(id) { $0.order = order }
  }

  /// Lets every node report this node's own address again.
  mutating func forgetSamples() {
    for bucket in buckets.indices {
      for place in buckets[bucket].indices { buckets[bucket][place].sampled = nil }
    }
  }

  mutating func remove(_ id: Fixed32) {
    guard let bucket = bucket(of: id), let place = buckets[bucket].firstIndex(where: { $0.id == id }) else { return }
    buckets[bucket].remove(at: place)
    count -= 1
  }

  subscript(id: Fixed32) -> TableNode? { bucket(of: id).flatMap { buckets[$0].first { $0.id == id } } }

  /// The nodes among which one with this id would be.
  func neighbours(of id: Fixed32) -> [TableNode] { bucket(of: id).map { buckets[$0] } ?? [] }

  /// All nodes, from the one that was heard last.
  var newestFirst: [TableNode] { buckets.joined().sorted { $0.order > $1.order } }

  /// Up to `limit` nodes near a target: first the target's bucket, then those of nodes with fewer bits in common with the
  /// center, then the others. So they are not sorted by their distance; the receiver of an answer does that.
  func closest(to target: Fixed32, limit: Int = bucketSize) -> [TableNode] {
    let first = min(Distance(center, target).commonBits + 1, buckets.count)
    var nodes: [TableNode] = []
    for bucket in (0..<first).reversed() where nodes.count < limit {
      nodes += buckets[bucket].prefix(limit - nodes.count)
    }
    for bucket in first..<buckets.count where nodes.count < limit {
      nodes += buckets[bucket].prefix(limit - nodes.count)
    }
    return nodes
  }

  /// The bucket in which a node with this id would be, if there is one.
  private func bucket(of id: Fixed32) -> Int? {
    let bucket = Distance(center, id).commonBits
    return bucket < buckets.count ? bucket : nil
  }
}
