/// The blocks of a log that were sent to and received from peers.
public struct LogTraffic: Hashable, Sendable {
  /// Number of blocks sent.
  public var blocksUploaded: UInt64 = 0
  /// Total size of the sent blocks.
  public var bytesUploaded: UInt64 = 0
  /// Number of blocks received and stored.
  public var blocksDownloaded: UInt64 = 0
  /// Total size of the received blocks.
  public var bytesDownloaded: UInt64 = 0

  /// Creates counters that start at 0.
  public init() {}

  mutating func sent(_ byteCount: Int) {
    blocksUploaded += 1
    bytesUploaded += UInt64(byteCount)
  }

  mutating func received(_ byteCount: Int) {
    blocksDownloaded += 1
    bytesDownloaded += UInt64(byteCount)
  }
}
