import HypercoreArchive
import ToolKit

extension BackupManifest {
  /// What the backup holds, and how much space that takes in a store.
  var summary: String {
    let files = contents.isEmpty ? "" : " and \(counted(contents.count, "file"))"
    return "\(counted(logs.count, "log"))\(files), \(sizeText(storeSize))"
  }
}
