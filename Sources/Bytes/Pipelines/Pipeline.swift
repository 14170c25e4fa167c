/// Processes pieces in order on its own thread, while the caller makes the next one.
///
/// The queue is short: when it is full, ``submit(_:)`` waits. An error stops the work and is thrown by the next call of
/// ``submit(_:)`` or ``drain()``.
public final class Pipeline<Piece> {
  private struct State {
    var waiting: [Piece] = []
    var isWorking = false
    var isClosed = false
    var failure: (any Error)?
  }

  private let limit: Int
  private let state = Monitor(State())
  private let thread: WorkerThread

  /// Starts the thread.
  ///
  /// - Parameters:
  ///   - limit: the most pieces that wait in the queue.
  ///   - work: processes a piece. It runs on the other thread, one call at a time. Other threads may use what it
  ///     captures only after ``drain()``.
  public init(limit: Int = 2, _ work: @escaping (Piece) throws -> Void) {
    self.limit = limit
    thread = .required { [state] in
      while let piece = Self.next(state) {
        let result = Result { try work(piece) }
        state.change {
          $0.isWorking = false
          if case .failure(let error) = result { $0.failure = error }
        }
      }
    }
  }

  deinit {
    state.change { $0.isClosed = true }
    thread.join()
  }

  /// Waits for the next piece. Returns nil after the end or an error.
  private static func next(_ state: Monitor<State>) -> Piece? {
    state.change(when: { !$0.waiting.isEmpty || $0.isClosed || $0.failure != nil }) {
      guard !$0.isClosed, $0.failure == nil else { return nil }
      $0.isWorking = true
      return $0.waiting.removeFirst()
    }
  }

  /// Adds a piece to the queue.
  ///
  /// - Throws: the error that an earlier piece caused.
  public func submit(_ piece: Piece) throws {
    try state.change(when: { $0.waiting.count < limit || $0.failure != nil }) {
      if let failure = $0.failure { throw failure }
      $0.waiting.append(piece)
    }
  }

  /// Waits until all pieces are processed.
  ///
  /// - Throws: the error that a piece caused.
  public func drain() throws {
    try state.change(when: { $0.waiting.isEmpty && !$0.isWorking || $0.failure != nil }) {
      if let failure = $0.failure { throw failure }
    }
  }
}
