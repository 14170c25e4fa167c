package import ByteCoding
import Glibc
import Hypercore
import Synchronization

/// A block that a reader has found changed. Readers may not write to the database, so each leaves an empty file for the
/// store's node, which mends the log.
package struct DamagedBlock: Hashable, Sendable {
  private static let prefix = "damaged-"
  /// A ruined log must not fill the folder.
  private static let maximumCount = 64
  private static let latest = Mutex(DamagedBlock?.none)

  package let log: Fixed32
  package let index: UInt64

  package init(log: Fixed32, index: UInt64) { (self.log, self.index) = (log, index) }

  /// The one that this process has found last, which tells why a block counts as missing.
  package static var last: DamagedBlock? { latest.withLock { $0 } }

  private var name: String { "\(Self.prefix)\(Hex.encode(log.bytes))-\(index)" }

  package func note(in directory: String) {
    Self.latest.withLock { $0 = self }
    mark(in: directory)
  }

  fileprivate func mark(in directory: String) {
    let path = directory + "/" + name
    guard access(path, F_OK) != 0, Self.noted(in: directory).count < Self.maximumCount,
      case let file = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600), file >= 0
    else { return }
    close(file)
  }

  package static func noted(in directory: String) -> [DamagedBlock] {
    (Folder.names(in: directory) ?? []).filter { $0.hasPrefix(prefix) }.compactMap { name in
      let parts = name.split(separator: "-")
      guard parts.count == 3, let log = Hex.decode(parts[1]).flatMap({ Fixed32($0) }),
        let index = UInt64(parts[2]), index < BlockID.limit
      else { return nil }
      return DamagedBlock(log: log, index: index)
    }
  }

  package func forget(in directory: String) { unlink(directory + "/" + name) }
}

extension SQLiteStorage {
  /// Leaves a ``DamagedBlock`` if a node has ever run on the store. Nobody else would take it away.
  func requestRepair(of index: UInt64, in log: Fixed32) {
    if access(directory + "/node.lock", F_OK) == 0 { DamagedBlock(log: log, index: index).mark(in: directory) }
  }
}

extension Corestore {
  /// Tells the store's node what audits have found.
  package func requestRepair(of audits: [LogAudit]) {
    for audit in audits {
      for case let index? in [audit.firstBadBlock] + audit.damage.map(\.blocks?.lowerBound) {
        (context.storage as? SQLiteStorage)?.requestRepair(of: index, in: audit.key)
      }
    }
  }
}
