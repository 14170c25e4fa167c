import Basics
import DequeModule
import Glibc
import Transport

/// Passes events from other threads to the main thread.
///
/// Events without a weight are accepted at once. To post an event with a weight, a thread waits while the weight that
/// the main thread has not released yet would exceed the limit.
final class Mailbox<Event: Sendable>: @unchecked Sendable {
  private let mutex = UnsafeMutablePointer<pthread_mutex_t>.allocate(capacity: 1)
  private let arrival = UnsafeMutablePointer<pthread_cond_t>.allocate(capacity: 1)
  private let room = UnsafeMutablePointer<pthread_cond_t>.allocate(capacity: 1)
  private let limit: Int
  private var events: Deque<Event> = []
  private var weight = 0
  private var isWaiting = false

  /// Creates a mailbox that holds weighted events up to `limit` in total. A single heavier event is accepted when it
  /// is alone.
  init(limit: Int = .max) {
    self.limit = limit
    pthread_mutex_init(mutex, nil)
    var attributes = pthread_condattr_t()
    pthread_condattr_init(&attributes)
    pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC)
    pthread_cond_init(arrival, &attributes)
    pthread_cond_init(room, nil)
    pthread_condattr_destroy(&attributes)
  }

  deinit {
    pthread_cond_destroy(room)
    pthread_cond_destroy(arrival)
    pthread_mutex_destroy(mutex)
    room.deallocate()
    arrival.deallocate()
    mutex.deallocate()
  }

  /// - Parameter loop: the event loop that calls this. The main thread then wakes when the loop has read all that has arrived, not
  ///   for each event.
  func post(_ event: Event, from loop: TransportLoop? = nil) {
    pthread_mutex_lock(mutex)
    events.append(event)
    let wakes = exchange(&isWaiting, with: false)
    pthread_mutex_unlock(mutex)
    guard wakes else { return }
    if let loop { loop.execute { [self] in pthread_cond_signal(arrival) } } else { pthread_cond_signal(arrival) }
  }

  /// Posts an event as soon as there is room for its weight.
  func post(_ event: Event, weight added: Int) {
    pthread_mutex_lock(mutex)
    while weight > 0, weight + added > limit { pthread_cond_wait(room, mutex) }
    weight += added
    pthread_mutex_unlock(mutex)
    post(event)
  }

  /// Makes room after the main thread has processed events of this weight.
  func release(_ released: Int) {
    guard released > 0 else { return }
    pthread_mutex_lock(mutex)
    weight -= released
    pthread_cond_signal(room)
    pthread_mutex_unlock(mutex)
  }

  /// Takes the first events. If there are none, waits for one until `time`, in milliseconds of `SystemClock.monotonic`.
  ///
  /// With all replies at once, the server would have nothing to do until the last one is printed.
  func take(until time: UInt64) -> [Event] {
    pthread_mutex_lock(mutex)
    defer { pthread_mutex_unlock(mutex) }
    var limit = timespec(tv_sec: Int(clamping: time / 1000), tv_nsec: Int(time % 1000) * 1_000_000)
    isWaiting = true
    while events.isEmpty, pthread_cond_timedwait(arrival, mutex, &limit) == 0 {}
    isWaiting = false
    let taken = Array(events.prefix(64))
    events.removeFirst(taken.count)
    return taken
  }
}
