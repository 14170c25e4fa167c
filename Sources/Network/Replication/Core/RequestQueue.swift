import DequeModule
import Hypercore

/// The waiting requests of one peer: first urgent ones, newest first, then the others in order.
struct RequestQueue: Sendable {
  private var urgent: [RequestMessage] = []
  private var others: Deque<RequestMessage> = []
  /// Ids of requests that were cancelled while requests were waiting.
  private var cancelled: Set<UInt64> = []
  /// Ranges that the peer has asked about.
  private var wants: Deque<WantMessage> = []

  var count: Int { urgent.count + others.count + wants.count }
  var isEmpty: Bool { count == 0 }

  mutating func append(_ request: RequestMessage) {
    if !cancelled.isEmpty, cancelled.remove(request.id) != nil { purge(request.id) }
    if request.priority > 0 { urgent.append(request) } else { others.append(request) }
  }

  mutating func append(_ want: WantMessage) { wants.append(want) }

  /// Drops the request with this id if it is still waiting.
  mutating func cancel(_ id: UInt64) { if !urgent.isEmpty || !others.isEmpty { cancelled.insert(id) } }

  private mutating func purge(_ id: UInt64) {
    urgent.removeAll { $0.id == id }
    others.removeAll { $0.id == id }
  }

  mutating func nextWant() -> WantMessage? { wants.popFirst() }

  mutating func next() -> RequestMessage? {
    while let request = urgent.popLast() ?? others.popFirst() {
      if cancelled.isEmpty || cancelled.remove(request.id) == nil { return request }
    }
    cancelled.removeAll()
    // A burst of requests must not keep its memory for as long as the peer stays.
    others = []
    return nil
  }
}
