public import ByteCoding

/// A core that a base reads or serves, and which of its blocks to download.
public struct WantedCore: Sendable, Hashable {
  /// The purpose of the core.
  public enum Role: Sendable, Hashable {
    /// The log of a writer.
    case writer
    /// The view with this name. The engine itself uses `_system` and `_encryption`.
    case view(String)
    /// A core of the state that a fast-forward leads to.
    case fastForward
  }

  /// Which data to download.
  public enum Download: Sendable, Hashable {
    /// Nothing, not even a longer head: stored blocks are only served.
    case nothing
    /// New heads, and these blocks.
    case head(blocks: [Range<UInt64>])
    /// All blocks in order, including future ones.
    case everything
  }

  /// The core key.
  public var key: Fixed32
  /// The purpose of the core.
  public var role: Role
  /// Which data to download.
  public var download: Download
  /// Whether to offer the core on every connection. Other cores are opened when a peer asks for them.
  public var isActive: Bool

  /// Creates a description of a core.
  public init(key: Fixed32, role: Role, download: Download, isActive: Bool) {
    self.key = key
    self.role = role
    self.download = download
    self.isActive = isActive
  }
}
