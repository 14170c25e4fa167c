/// The read stream for `for try await`, with hooks.
///
/// A live sequence waits, without polling, until an input grows or the inputs change, and ends when the base is closed.
/// When an entry is not stored, it calls a hook that fetches the entry. Without a hook it waits until something
/// changes, if ``ReadStream/Options/waits`` is true.
public struct ReadSequence<Element>: AsyncSequence {
  public typealias Failure = any Error

  let base: ClassicAutobase
  let options: ReadStream.Options
  let map: (InputNode) throws -> Element
  let onResolve: ((InputNode) async throws -> Bool)?
  let onWait: ((Element) async throws -> Void)?
  let onMissing: MissingEntryHook?

  public func makeAsyncIterator() -> Iterator { Iterator(self) }

  /// Reads one entry after the other. The stream is opened when the iterator is made.
  public struct Iterator: AsyncIteratorProtocol {
    private let sequence: ReadSequence
    private var stream: ReadStream
    /// The last element that was returned, until ``ReadSequence/onWait`` is called with it.
    private var given: Element?

    init(_ sequence: ReadSequence) {
      self.sequence = sequence
      var options = sequence.options
      if sequence.onResolve != nil { options.offersUnresolved = true }
      if sequence.onWait != nil { options.followsMembers = true }
      stream = sequence.base.readStream(options)
    }

    /// The current position, from which another stream can resume.
    public var checkpoint: ReadCheckpoint { stream.checkpoint }

    /// Returns the next entry; nil at the end.
    ///
    /// - Throws: the errors of ``ReadStream/step()`` and of the hooks, and `CancellationError`.
    public mutating func next() async throws -> Element? { try await next(isolation: #isolation) }

    /// The same on the caller's actor. Without this, `for try await` would read the base on another thread.
    public mutating func next(isolation actor: isolated (any Actor)?) async throws -> Element? {
      if let element = given {
        given = nil
        try await sequence.onWait?(element)
      }
      while true {
        try Task.checkCancellation()
        let news = sequence.base.changes.count
        do {
          switch try stream.step() {
          case .node(let node):
            let element = try sequence.map(node)
            if sequence.onWait != nil { given = element }
            return element
          case .unresolved(let node):
            let isResolved = try await sequence.onResolve?(node) ?? false
            stream.resolve(isResolved)
            // Wait when the hook added nothing: the same entry would otherwise be offered again immediately.
            if isResolved { await sequence.base.changes.wait(after: news) }
          case .waiting: await sequence.base.changes.wait(after: news)
          case .finished: return nil
          }
        } catch ClassicError.unavailable(let key, let seq, _) {
          if let onMissing = sequence.onMissing {
            try await onMissing(key, seq)
          } else {
            await sequence.base.changes.wait(after: news)
          }
        }
      }
    }
  }
}
