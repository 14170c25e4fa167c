/// The shared state of an endpoint's streams: which of them have data to send, their next deadlines, and their events.
final class Agenda {
  let settings: UDXSettings
  /// Open streams by their local id.
  var streams: [UInt32: UDXStream] = [:]
  var datagrams = DatagramQueue()
  /// The bytes that all streams keep for their readers and after gaps.
  var inputByteCount = 0

  /// Streams that may have something to send, in the order in which they get their turn.
  private(set) var ready: [UDXStream] = []
  /// Streams with a deadline.
  private var timed: [UDXStream] = []
  /// No deadline is earlier.
  private(set) var nextDeadline: UInt64?

  private var events: [UDXEvent] = []
  private var nextEventIndex = 0
  /// The bytes of messages among the events.
  private var messageByteCount = 0

  /// The limit for unread messages. Further ones are dropped.
  private static let maximumMessageByteCount = 1 << 20

  init(settings: UDXSettings) { self.settings = settings }

  // MARK: Turns

  func addReady(_ stream: UDXStream) {
    guard !stream.isReady else { return }
    stream.isReady = true
    ready.append(stream)
  }

  /// Takes the streams that wait for their turn.
  func takeReady() -> [UDXStream] {
    let taken = ready
    ready = []
    for stream in taken { stream.isReady = false }
    return taken
  }

  // MARK: Deadlines

  func setDeadline(_ deadline: UInt64?, of stream: UDXStream) {
    if let deadline {
      if stream.timedIndex == nil {
        stream.timedIndex = timed.count
        timed.append(stream)
      }
      nextDeadline = min(nextDeadline ?? .max, deadline)
    } else if let index = stream.timedIndex {
      stream.timedIndex = nil
      let last = timed.removeLast()
      if last !== stream {
        timed[index] = last
        last.timedIndex = index
      }
      if timed.isEmpty { nextDeadline = nil }
    }
  }

  /// Wakes the streams whose deadline has come.
  func expire(at now: UInt64) {
    guard let nextDeadline, now >= nextDeadline else { return }
    let due = timed.filter { $0.deadline ?? .max <= now }
    for stream in due {
      // It gets the next one when it has sent what is due.
      stream.deadline = nil
      stream.expire(at: now)
    }
    let earliest = timed.reduce(UInt64.max) { min($0, $1.deadline ?? .max) }
    self.nextDeadline = earliest == .max ? nil : earliest
  }

  // MARK: Events

  var hasEvents: Bool { nextEventIndex < events.count }

  func add(_ event: UDXEvent) { events.append(event) }

  /// Adds a message unless too many wait.
  func addMessage(_ bytes: UnsafeRawBufferPointer, of stream: UDXStream) {
    // The event takes memory, too.
    guard messageByteCount + bytes.count + 64 <= Self.maximumMessageByteCount else { return }
    messageByteCount += bytes.count + 64
    events.append(.message(stream, Array(bytes)))
  }

  func nextEvent() -> UDXEvent? {
    while nextEventIndex < events.count {
      let event = events[nextEventIndex]
      nextEventIndex += 1
      if case .message(_, let bytes) = event { messageByteCount -= bytes.count + 64 }
      if !event.stream.isDestroyed { return event }
    }
    events.removeAll(keepingCapacity: events.capacity <= 4096)
    nextEventIndex = 0
    return nil
  }

  /// Releases all streams and events, which would otherwise form a reference cycle.
  func removeAll() {
    streams = [:]
    ready = []
    timed = []
    events = []
    nextEventIndex = 0
  }
}

extension UDXEvent {
  /// The stream of this event.
  public var stream: UDXStream {
    switch self {
    case .readable(let stream), .message(let stream, _), .outputTaken(let stream), .ended(let stream),
      .moved(let stream), .closed(let stream, _):
      stream
    }
  }
}
