public import ByteCoding

/// The state of the sender's log, and what the sender does with it.
///
/// ```
/// uint flags (1 canUpgrade, 2 uploading, 4 downloading, 8 hasManifest, 16 allowPush) ‖ uint fork ‖ uint length
///   ‖ uint remoteLength
/// ```
///
/// Source: docs/reference/formats/wire.md §6.2.
public struct SyncMessage: Hashable, Sendable {
  /// Number of truncations of the log.
  public var fork: UInt64
  /// Number of blocks.
  public var length: UInt64
  /// The receiver's length as last heard by the sender; 0 if the receiver has another fork.
  public var remoteLength: UInt64
  /// Whether the sender can prove its head to a receiver with `remoteLength` blocks.
  public var canUpgrade: Bool
  /// Whether the sender answers requests.
  public var uploading: Bool
  /// Whether the sender wants new data.
  public var downloading: Bool
  /// Whether the sender can send the manifest.
  public var hasManifest: Bool
  /// Whether the sender accepts blocks that it did not request.
  public var allowPush: Bool

  /// Creates a message. The defaults describe an empty log.
  public init(
    fork: UInt64 = 0, length: UInt64 = 0, remoteLength: UInt64 = 0, canUpgrade: Bool = false, uploading: Bool = true,
    downloading: Bool = true, hasManifest: Bool = false, allowPush: Bool = false
  ) {
    self.fork = fork
    self.length = length
    self.remoteLength = remoteLength
    self.canUpgrade = canUpgrade
    self.uploading = uploading
    self.downloading = downloading
    self.hasManifest = hasManifest
    self.allowPush = allowPush
  }
}

extension SyncMessage: CompactEncodable, CompactDecodable {
  private var flags: UInt64 {
    (canUpgrade ? 1 : 0) | (uploading ? 2 : 0) | (downloading ? 4 : 0) | (hasManifest ? 8 : 0) | (allowPush ? 16 : 0)
  }

  public func encode(into writer: inout Writer) {
    writer.uint(flags)
    writer.uint(fork)
    writer.uint(length)
    writer.uint(remoteLength)
  }

  public init(from reader: inout Reader) throws(DecodingError) {
    let flags = try reader.uint()
    fork = try reader.uint()
    length = try reader.uint()
    remoteLength = try reader.uint()
    canUpgrade = flags & 1 != 0
    uploading = flags & 2 != 0
    downloading = flags & 4 != 0
    hasManifest = flags & 8 != 0
    allowPush = flags & 16 != 0
  }
}
