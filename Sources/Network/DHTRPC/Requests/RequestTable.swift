/// The requests that have not ended: when they are sent, again and for the last time (docs/reference/formats/dht.md §9).
struct RequestTable: Sendable {
  private var requests: [UInt16: PendingRequest] = [:]
  private var transactions: [DHTTask: UInt16] = [:]
  /// Transactions of the requests that are to be sent, in order: those that need no room in the window, and the others.
  private var urgent: [UInt16] = []
  private var queue: [UInt16] = []
  private var window = SendWindow()
  private var nextTransaction: UInt16
  /// No answer is late before.
  private var earliest = UInt64.max

  /// Most requests that have not ended.
  static let capacity = 8192

  init(firstTransaction: UInt16) { nextTransaction = firstTransaction }

  var count: Int { requests.count }
  var isFull: Bool { requests.count >= Self.capacity }

  /// When to call ``takeLate(at:)`` and ``takeDatagrams(at:)``. Possibly nothing is due then.
  var nextDeadline: UInt64? {
    let next = min(earliest, queue.isEmpty ? .max : window.nextSlot)
    return next == .max ? nil : next
  }

  /// A number that no other request has.
  mutating func makeTransaction() -> UInt16 {
    while requests[nextTransaction] != nil { nextTransaction &+= 1 }
    defer { nextTransaction &+= 1 }
    return nextTransaction
  }

  mutating func add(_ request: PendingRequest) {
    transactions[request.task] = request.transaction
    enqueue(request)
  }

  private mutating func enqueue(_ request: PendingRequest, isSlow: Bool = false) {
    var request = request
    request.isSlow = isSlow
    request.isWaiting = true
    requests[request.transaction] = request
    if request.isUrgent { urgent.append(request.transaction) } else { queue.append(request.transaction) }
  }

  // MARK: The end of a request

  /// The request that a response from there answers, which ends it. Nil when there is none.
  mutating func takeAnswered(_ transaction: UInt16, from: DHTAddress) -> PendingRequest? {
    guard let request = requests[transaction], request.to == from, request.sentCount > 0 else { return nil }
    window.answered()
    remove(request)
    return request
  }

  mutating func take(_ task: DHTTask) -> PendingRequest? {
    guard let request = transactions[task].flatMap({ requests[$0] }) else { return nil }
    remove(request)
    return request
  }

  /// Ends the requests that `condition` holds for, and returns them in the order in which they were made.
  mutating func takeAll(where condition: (PendingRequest) -> Bool = { _ in true }) -> [PendingRequest] {
    let taken = requests.values.filter(condition).sorted { $0.task.number < $1.task.number }
    for request in taken {
      requests[request.transaction] = nil
      transactions[request.task] = nil
    }
    if taken.contains(where: \.isWaiting) {
      let left = requests
      urgent.removeAll { left[$0] == nil }
      queue.removeAll { left[$0] == nil }
    }
    if requests.isEmpty { earliest = .max }
    return taken
  }

  private mutating func remove(_ request: PendingRequest) {
    requests[request.transaction] = nil
    transactions[request.task] = nil
    if request.isWaiting {
      urgent.removeAll { $0 == request.transaction }
      queue.removeAll { $0 == request.transaction }
    }
    if requests.isEmpty { earliest = .max }
  }

  // MARK: Time

  /// A request whose answer is late.
  struct Late {
    let request: PendingRequest
    /// Whether it was sent often enough, and has ended. Else it is sent again.
    let hasEnded: Bool
  }

  mutating func takeLate(at now: UInt64) -> [Late] {
    guard earliest <= now else { return [] }
    let sent = requests.values.filter { !$0.isWaiting }
    let late = sent.filter { $0.deadline <= now }
      .sorted { ($0.deadline, $0.task.number) < ($1.deadline, $1.task.number) }
    let result = late.map { request in
      let hasEnded = request.sentCount >= request.sends
      if hasEnded { remove(request) } else { enqueue(request, isSlow: true) }
      return Late(request: request, hasEnded: hasEnded)
    }
    earliest = sent.lazy.map(\.deadline).filter { $0 > now }.min() ?? .max
    return result
  }

  /// The datagrams for which there is room.
  mutating func takeDatagrams(at now: UInt64) -> [DHTDatagram] {
    guard !urgent.isEmpty || !queue.isEmpty else { return [] }
    window.advance(to: now)
    var datagrams = urgent.map { send($0, at: now) }
    urgent = []
    var sent = 0
    while sent < queue.count, !window.isFull {
      datagrams.append(send(queue[sent], at: now))
      sent += 1
    }
    queue.removeFirst(sent)
    return datagrams
  }

  private mutating func send(_ transaction: UInt16, at now: UInt64) -> DHTDatagram {
    guard var request = requests[transaction] else { preconditionFailure("what waits has not ended") }
    window.sent()
    if request.sentCount == 0 { request.firstSent = now }
    request.sentCount += 1
    request.lastSent = now
    request.isWaiting = false
    earliest = min(earliest, request.deadline)
    requests[transaction] = request
    return DHTDatagram(socket: request.socket, to: request.to, bytes: request.bytes)
  }
}
