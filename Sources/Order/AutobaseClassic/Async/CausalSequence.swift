public import ByteCoding

/// Fetches a missing entry, block `seq` of the log `key`. After it returns, the entry is read again.
public typealias MissingEntryHook = (_ key: Fixed32, _ seq: UInt64) async throws -> Void

/// The causal stream for `for try await`.
public struct CausalSequence: AsyncSequence {
  public typealias Element = CausalNode
  public typealias Failure = any Error

  let base: ClassicAutobase
  let clock: CausalClock?
  let includesAcks: Bool
  let onMissing: MissingEntryHook?

  public func makeAsyncIterator() -> Iterator { Iterator(sequence: self) }

  /// Opens the stream at the first call of ``next()``.
  public struct Iterator: AsyncIteratorProtocol {
    let sequence: CausalSequence
    private var stream: CausalStream?

    init(sequence: CausalSequence) { self.sequence = sequence }

    /// Returns the next older entry; nil at the end.
    ///
    /// - Throws: the errors of ``CausalStream/next()``, and `CancellationError`.
    public mutating func next() async throws -> CausalNode? { try await next(isolation: #isolation) }

    /// The same on the caller's actor. Without this, `for try await` would read the base on another thread.
    public mutating func next(isolation actor: isolated (any Actor)?) async throws -> CausalNode? {
      try Task.checkCancellation()
      if stream == nil {
        stream = try sequence.base.causalStream(from: sequence.clock, includesAcks: sequence.includesAcks)
      }
      while true {
        do {
          return try stream?.next()
        } catch ClassicError.unavailable(let key, let seq, let length) {
          guard let onMissing = sequence.onMissing else {
            throw ClassicError.unavailable(key: key, seq: seq, length: length)
          }
          try await onMissing(key, seq)
          try Task.checkCancellation()
        }
      }
    }
  }
}
