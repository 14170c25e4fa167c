import HypercoreArchive
import ToolKit

extension BackupManifest {
  /// What the backup holds, and how much space that takes in a store.
  var summary: String {
    let files = largeFiles.isEmpty ? "" : " and \(counted(largeFiles.count, "file"))"
    return "\(counted(logs.count, "log"))\(files), \(sizeText(storeSize))"
  }
}
