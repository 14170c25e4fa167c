public import Hypercore

extension Corestore {
  /// The blocks of a log from `index` on, and then every block that any process appends, until the task is cancelled.
  ///
  /// Use it where the store belongs, for example in the methods of an actor that owns the store. Others can use the store
  /// while the loop waits.
  ///
  /// ```swift
  /// for try await block in store.blocks(of: log) { print(block.count) }
  /// ```
  ///
  /// The sequence waits for blocks that are not stored yet. It throws ``LogBlocks/Truncated`` when blocks were removed from
  /// the log after the first one was read, because they may be those that the reader has already passed.
  public func blocks(of log: Hypercore, from index: UInt64 = 0) throws -> LogBlocks {
    guard let directory = (context.storage as? SQLiteStorage)?.directory else {
      // Only this process can change a store in memory.
      let (changes, continuation) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
      let observer = try log.observer()
      observer.onEvent = { _ in continuation.yield() }
      return LogBlocks(log: log, index: index, observer: observer, changes: changes)
    }
    return LogBlocks(log: log, index: index, changes: StoreWatcher.changes(directory: directory))
  }
}

/// The present and future blocks of a log: see ``Corestore/blocks(of:from:)``.
public struct LogBlocks: AsyncSequence {
  /// Blocks were removed from the log while it was read.
  public struct Truncated: Error, Hashable, CustomStringConvertible {
    /// The blocks that the reader had passed.
    public let position: UInt64
    /// The length of the log now.
    public let length: UInt64

    public var description: String {
      "the log was truncated after \(position) of its blocks had been read, and its length is now \(length)"
    }
  }

  let log: Hypercore
  let index: UInt64
  /// Reports the changes of a log in memory.
  var observer: Hypercore?
  let changes: AsyncStream<Void>

  public func makeAsyncIterator() -> Iterator {
    Iterator(log: log, index: index, observer: observer, changes: changes.makeAsyncIterator())
  }

  public struct Iterator: AsyncIteratorProtocol {
    let log: Hypercore
    var index: UInt64
    /// The log's fork when the first block was read.
    var fork: UInt64?
    let observer: Hypercore?
    var changes: AsyncStream<Void>.Iterator

    public mutating func next() async throws -> [UInt8]? { try await next(isolation: #isolation) }

    public mutating func next(isolation actor: isolated (any Actor)?) async throws -> [UInt8]? {
      while !Task.isCancelled {
        if let block = try read() { return block }
        guard await changes.next(isolation: actor) != nil else { break }
      }
      return nil
    }

    private mutating func read() throws -> [UInt8]? {
      try log.context.read {
        if let fork, log.fork != fork { throw Truncated(position: index, length: log.length) }
        guard index < log.length, let block = try log.get(index) else { return nil }
        fork = log.fork
        index += 1
        return block
      }
    }
  }
}
