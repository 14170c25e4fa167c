public import Corestore
public import Hypercore
public import ToolKit

/// Reads blocks of a log in steps of one read transaction each, since a long transaction would keep SQLite from
/// reclaiming its write-ahead log. All blocks belong to the state of the log when the reader was created. If the log is
/// truncated meanwhile, reading throws an error.
public struct BlockReader {
  private static let stepCount = 1024
  private static let stepSize = 8 << 20

  private let store: Corestore
  private let snapshot: Hypercore
  private let name: String

  /// Creates a reader of the current state of `log`.
  ///
  /// - Parameters:
  ///   - name: the log's name in messages.
  ///   - store: the store of the log.
  public init(_ log: Hypercore, as name: String, in store: Corestore) throws {
    self.store = store
    self.name = name
    snapshot = try log.snapshotSession()
  }

  /// The number of blocks when the reader was created.
  public var length: UInt64 { snapshot.length }
  /// The number of truncations when the reader was created.
  public var fork: UInt64 { snapshot.fork }
  /// At least this many leading blocks of the log are unchanged since then.
  public var unchangedLength: UInt64 { snapshot.sharedLength }

  /// Calls `body` with each block of `range`, which must be within the log.
  ///
  /// - Throws: `LogError.blockNotAvailable` at the first block that is not stored; ``LogTruncated`` when the log was
  ///   truncated within the range. `body` has received all blocks before it.
  public func forEach(_ range: Range<UInt64>, _ body: (UInt64, [UInt8]) throws -> Void) throws {
    var next = range.lowerBound
    while next < range.upperBound {
      // Pass the blocks on outside of the transaction, since `body` may wait for the reader of the output.
      let blocks: Portion<[UInt8]> = try store.read {
        var indices = (next..<range.upperBound).makeIterator()
        return Portion(limit: Self.stepCount, byteLimit: Self.stepSize, byteCount: \.count) {
          try indices.next().map { try snapshot.block(at: $0) }
        }
      }
      do {
        try blocks.forEach { block in
          try body(next, block)
          next += 1
        }
      } catch SessionError.snapshotNotAvailable {
        throw LogTruncated(name: name)
      }
    }
  }
}

/// The log was truncated while it was read, so the blocks read before no longer match it.
public struct LogTruncated: ToolErrorConvertible {
  /// The log's name in messages.
  public var name: String

  public init(name: String) { self.name = name }

  public var toolError: ToolError {
    ToolError(
      .temporary, "the data read from \(name) is incomplete, because the log was truncated during the read",
      hint: "try again")
  }
}
