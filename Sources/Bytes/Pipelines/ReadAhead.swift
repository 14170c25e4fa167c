/// Produces items on its own thread, a few ahead of the consumer.
public final class ReadAhead<Item> {
  private struct State {
    var waiting: [Item] = []
    var end: Result<Void, any Error>?
    var isClosed = false
  }

  private let state = Monitor(State())
  private let thread: WorkerThread
  private let waitsForEnd: Bool

  /// Starts to produce items.
  ///
  /// - Parameters:
  ///   - limit: the most items that wait in the queue.
  ///   - waitsForEnd: whether `deinit` waits until the other thread has finished its last item. Pass false for a source
  ///     that may block forever, such as a pipe; then nothing else may ever use what `make` captures.
  ///   - make: produces the next item; nil after the last one. It runs only on the other thread. Nothing else may use
  ///     what it captures while this object exists.
  public init(limit: Int = 2, waitsForEnd: Bool = true, _ make: @escaping () throws -> Item?) {
    self.waitsForEnd = waitsForEnd
    thread = .required { [state] in
      let end = Result {
        while let item = try make() {
          let goesOn = state.change(when: { $0.waiting.count < limit || $0.isClosed }) {
            $0.waiting.append(item)
            return !$0.isClosed
          }
          if !goesOn { return }
        }
      }
      state.change { $0.end = end }
    }
  }

  deinit {
    state.change { $0.isClosed = true }
    if waitsForEnd { thread.join() } else { thread.detach() }
  }

  /// Waits for the next item; nil after the last one.
  ///
  /// - Throws: the error that `make` threw.
  public func next() throws -> Item? {
    try state.change(when: { !$0.waiting.isEmpty || $0.end != nil }) {
      guard $0.waiting.isEmpty else { return $0.waiting.removeFirst() }
      try $0.end?.get()
      return nil
    }
  }
}
