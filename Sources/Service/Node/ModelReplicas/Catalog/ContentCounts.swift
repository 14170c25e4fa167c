import ByteCoding
import Hyperdrive
import Registry

/// Counts the versions that have each content, to know how much only the trash has.
struct ContentCounts {
  /// By the beginning of the content's hash. Only large files are shared, so a small one counts once for each drive.
  private var contents: [Int: (byteCount: UInt64, live: Int32, deleted: Int32)] = [:]
  private(set) var trashByteCount: UInt64 = 0

  /// - Parameter step: 1 for a version that is added, and -1 for one that is removed.
  mutating func count(_ version: ModelVersion, isInTrash: Bool, by step: Int32) {
    let drive = version.drive.hashValue
    for file in version.files {
      let key = file.shortHash ^ (file.byteCount < Content.ownFileByteCount ? drive : 0)
      // A writer chooses the sizes, so their sum may wrap around.
      var content = contents[key] ?? (file.byteCount, 0, 0)
      if content.live == 0, content.deleted > 0 { trashByteCount &-= content.byteCount }
      if isInTrash { content.deleted += step } else { content.live += step }
      if content.live == 0, content.deleted > 0 { trashByteCount &+= content.byteCount }
      contents[key] = content.live + content.deleted > 0 ? content : nil
    }
  }
}

extension ModelVersion.File {
  var shortHash: Int { hash.bytes.prefix(8).reduce(0) { $0 &<< 8 | Int($1) } }
}
