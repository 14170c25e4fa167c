import Hyperdrive
import ToolKit

/// Writes files that differ from those on the disk, and shows how far it is.
struct FileWriter: ~Copyable {
  private let target: FolderTarget
  private let largeFiles: LargeFiles?
  private let isDryRun: Bool
  private var progress: Progress
  /// The files that cannot be on this disk.
  private(set) var failures: [ToolError] = []

  /// - Parameter largeFiles: the files that lie in the folder only.
  init(target: FolderTarget, largeFiles: LargeFiles?, isDryRun: Bool, total: UInt64) {
    self.target = target
    self.largeFiles = largeFiles
    self.isDryRun = isDryRun
    progress = Progress("written", total: total, unit: .bytes)
  }

  /// - Returns: what changed; nil when the disk has the file, or cannot have it.
  mutating func write(_ file: DriveFile) throws -> MirrorStep? {
    // Bytes that were compared before a difference was found are not counted twice.
    var compared = 0
    do {
      let isLarge = largeFiles?.contains(file) == true
      let kind: MirrorStep.Kind?
      if isLarge {
        kind = try largeFiles?.finish(file) { progress.advance(by: UInt64($0)) }
      } else {
        kind = try target.change(for: file) { count in
          compared += count
          progress.advance(by: UInt64(count))
        }
      }
      guard let kind else { return nil }
      if !isDryRun, !isLarge {
        try target.write(file) { count in
          let known = min(compared, count)
          compared -= known
          progress.advance(by: UInt64(count - known))
        }
      }
      return MirrorStep(kind: kind, path: file.path, removedByteCount: 0, addedByteCount: try file.knownByteCount())
    } catch let error as ToolError where error.status == .refused {
      Messages.warning(error.message)
      failures.append(error)
      return nil
    } catch var error as ToolError where error.status == .localIO {
      error.hints.append(DrivePeers.continuation)
      throw error
    }
  }
}

extension DriveFile {
  /// The size; 0 as long as the list of the file's pieces is not stored.
  func knownByteCount() throws -> UInt64 { (try? content?.byteCount()) ?? 0 }
}
