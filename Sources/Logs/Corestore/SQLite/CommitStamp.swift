internal import CSQLite

/// Shows without a transaction whether a database has new commits. It is the header of the write-ahead log's index,
/// which is in memory that all connections share.
///
/// The header contains a counter of commits, the end of the log, and two random numbers that change when the log
/// restarts. SQLite itself compares it at the start of every read. Equal headers mean the same state of the database.
struct CommitStamp: Equatable {
  /// Number of commits, modulo 2^32.
  private let counter: UInt32
  private let low: SIMD4<UInt64>
  private let high: SIMD2<UInt64>

  /// Copies the current header. A torn copy, taken during a change, equals no other.
  init(_ index: UnsafeRawPointer) {
    var header: (UInt64, UInt64, UInt64, UInt64, UInt64, UInt64) = (0, 0, 0, 0, 0, 0)
    withUnsafeMutableBytes(of: &header) {
      hypertools_wal_header(index, $0.baseAddress?.assumingMemoryBound(to: UInt64.self))
    }
    counter = withUnsafeBytes(of: header) { $0.load(fromByteOffset: 8, as: UInt32.self) }
    low = SIMD4(header.0, header.1, header.2, header.3)
    high = SIMD2(header.4, header.5)
  }

  /// Whether exactly one commit leads from `other` to this state.
  func isNext(after other: CommitStamp) -> Bool { counter == other.counter &+ 1 }
}
