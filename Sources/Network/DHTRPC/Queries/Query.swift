import ByteCoding

/// One search for the nodes that are closest to a target: which node to ask next, and when it ends
/// (docs/reference/formats/dht.md §7).
struct Query: Sendable {
  /// The state of a node that an answer has named.
  private enum Mark: Sendable {
    /// It is to be asked, or was; these nodes named it.
    case open(namedBy: [DHTAddress])
    case answered
    case down
  }

  /// Tell `to` that `node`, which it named, does not answer.
  struct Hint: Hashable, Sendable {
    let node: DHTAddress
    let to: DHTAddress
  }

  private let target: Fixed32
  private let own: Fixed32
  private let options: QueryOptions
  private let accepts: @Sendable (DHTAddress) -> Bool

  private var marks: [DHTAddress: Mark] = [:]
  /// The nodes to ask, the next one last.
  private var pending: [(address: DHTAddress, distance: Distance)] = []
  /// The answers of the closest nodes, the closest first.
  private var closest: [(distance: Distance, reply: DHTReply)] = []
  private var askedCount = 0
  private var successCount = 0
  /// The nodes that were asked and have not answered yet, and how many of them are slow.
  private var waitingCount = 0
  private var slowCount = 0
  private var hasUsedTable = false
  private var isCautious = false
  /// Hints about nodes that are down, for the nodes that named them.
  private(set) var hints: [Hint] = []
  private(set) var answerCount = 0

  static let size = RoutingTable.bucketSize
  /// Most nodes that are asked. So a node that names ever closer ones cannot keep a query going.
  static let limit = 1000

  /// - Parameter own: the id that no query asks.
  init(
    target: Fixed32, own: Fixed32, options: QueryOptions, accepts: @escaping @Sendable (DHTAddress) -> Bool
  ) {
    self.target = target
    self.own = own
    self.options = options
    self.accepts = accepts
    for node in options.startNodes.reversed() { name(node, by: nil) }
    if options.asksOnlyStartNodes { hasUsedTable = true }
  }

  // MARK: The next nodes

  /// How many nodes of the table are missing; nil when they are not needed.
  var missingNodes: Int? {
    if hasUsedTable { return nil }
    if askedCount == 0 { return pending.count < Self.size ? Self.size - pending.count : nil }
    // The given nodes were of little use.
    return pending.isEmpty && waitingCount == 0 && successCount < Self.size / 4 ? Self.size : nil
  }

  /// Adds nodes of the table, and the bootstrap nodes if those are not enough. Given nodes keep their turn before them.
  mutating func add(table: [DHTAddress], bootstrap: [DHTAddress]) {
    hasUsedTable = true
    isCautious = false
    let given = pending
    pending = []
    for node in table { name(node, by: nil) }
    if given.count + pending.count < Self.size { for node in bootstrap { name(node, by: nil) } }
    pending += given
  }

  /// The next node to ask now; nil when there is none, or when enough were asked.
  mutating func next() -> DHTAddress? {
    let limit = (isCautious ? min(3, options.concurrency) : options.concurrency) + slowCount
    while waitingCount < limit, askedCount < Self.limit, let node = pending.popLast() {
      guard isCloser(node.distance) else { continue }
      waitingCount += 1
      askedCount += 1
      return node.address
    }
    // Given nodes were close the last time: a few answers of them save most other questions.
    if !hasUsedTable, successCount < options.concurrency, successCount + waitingCount >= options.concurrency {
      isCautious = true
    }
    return nil
  }

  /// Whether nothing is left to ask or to wait for. The last slow nodes are not waited for if there are enough answers.
  var isDone: Bool {
    (pending.isEmpty || askedCount >= Self.limit)
      && (waitingCount == 0 || (waitingCount == slowCount && closest.count >= Self.size))
  }

  var result: DHTQueryResult { DHTQueryResult(closest: closest.map(\.reply), answerCount: answerCount) }

  // MARK: Answers

  /// The first try was not answered. Another node is asked in the meantime.
  mutating func slowed() { slowCount += 1 }

  mutating func answered(_ reply: DHTReply, wasSlow: Bool) {
    end(wasSlow)
    marks[reply.from] = .answered
    answerCount += 1
    if reply.message.error == 0 {
      successCount += 1
      if successCount >= options.concurrency { isCautious = false }
      if let id = reply.id { insert(reply, Distance(id, target)) }
    }
    guard !options.asksOnlyStartNodes else { return }
    // The nodes come in no particular order, but the first one that is too far away ends the list, as in the reference.
    for node in reply.message.closerNodes.prefix(Self.size) {
      guard name(node, by: reply.from) else { break }
    }
  }

  /// A node did not answer, or could not be asked.
  mutating func failed(_ node: DHTAddress, isDown: Bool, wasSlow: Bool) {
    end(wasSlow)
    guard isDown else { return }
    if case .open(let others)? = marks.updateValue(.down, forKey: node) {
      hints += others.map { Hint(node: node, to: $0) }
    }
  }

  mutating func takeHints() -> [Hint] {
    defer { hints = [] }
    return hints
  }

  private mutating func end(_ wasSlow: Bool) {
    waitingCount -= 1
    if wasSlow { slowCount -= 1 }
  }

  private func isCloser(_ distance: Distance) -> Bool {
    guard closest.count >= Self.size, let last = closest.last else { return true }
    return distance < last.distance
  }

  /// Remembers a node to ask, unless it is known. Returns whether it is closer than the farthest answer.
  @discardableResult
  private mutating func name(_ node: DHTAddress, by other: DHTAddress?) -> Bool {
    let id = node.nodeID
    guard id != own, accepts(node) else { return true }
    let distance = Distance(id, target)
    let isCloser = isCloser(distance)
    switch marks[node] {
    case .open(var others)?:
      if let other { others.append(other) }
      marks[node] = .open(namedBy: others)
    case .down?: if let other { hints.append(Hint(node: node, to: other)) }
    case .answered?: break
    case nil:
      guard isCloser else { return false }
      marks[node] = .open(namedBy: other.map { [$0] } ?? [])
      pending.append((node, distance))
    }
    return isCloser
  }

  private mutating func insert(_ reply: DHTReply, _ distance: Distance) {
    let place = closest.firstIndex { distance < $0.distance } ?? closest.count
    guard place < Self.size else { return }
    closest.insert((distance, reply), at: place)
    if closest.count > Self.size { closest.removeLast() }
  }
}
