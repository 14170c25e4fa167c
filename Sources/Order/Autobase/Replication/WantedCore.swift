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

  /// A range that ends here includes all future blocks.
  static let endOfLog: UInt64 = 1 << 53

  /// Creates a description of a core.
  public init(key: Fixed32, role: Role, download: Download, isActive: Bool) {
    self.key = key
    self.role = role
    self.download = download
    self.isActive = isActive
  }
}

extension [WantedCore] {
  /// The same cores and some more, with these blocks before all others.
  package func preferring(_ wanted: [Fixed32: [Range<UInt64>]]) -> [WantedCore] {
    var cores = self
    for (key, blocks) in wanted.sorted(by: { $0.key < $1.key }) {
      guard let index = cores.firstIndex(where: { $0.key == key }) else {
        cores.append(WantedCore(key: key, role: .fastForward, download: .head(blocks: blocks), isActive: true))
        continue
      }
      cores[index].isActive = true
      switch cores[index].download {
      case .nothing: cores[index].download = .head(blocks: blocks)
      case .head(let others): cores[index].download = .head(blocks: blocks + others)
      case .everything:
        if !blocks.isEmpty { cores[index].download = .head(blocks: blocks + [0..<WantedCore.endOfLog]) }
      }
    }
    return cores
  }
}
