import Backups
import HypercoreArchive
import JSON
import ToolKit

extension StoredSnapshot {
  func json(_ options: OutputOptions) -> JSONObject {
    var object = JSONObject([("snapshot", .integer(Int64(number))), ("file", .string(Setup.absolute(path)))])
    object["created"] = manifest.map { .integer(Int64(clamping: $0.created)) } ?? .null
    object["baseKey"] = manifest?.base.map { .string(options.text($0)) } ?? .null
    object["storeSize"] = .integer(Int64(clamping: manifest?.storeSize ?? 0))
    object["files"] = .integer(Int64(files.count))
    object["secrets"] = .bool(manifest?.hasSecrets == true)
    object["complete"] = .bool(flaw == nil)
    object["stale"] = .bool(isStale)
    object["problem"] = flaw.map { .string($0) } ?? .null
    let facts = manifest?.snapshot
    object["cluster"] = facts.map { .string($0.cluster) } ?? .null
    object["localKey"] = manifest?.local.map { .string(options.text($0)) } ?? .null
    object["node"] = facts?.nodeName.map { .string($0) } ?? .null
    object["signedLength"] = facts.map { .integer(Int64(clamping: $0.signedLength)) } ?? .null
    object["records"] = facts?.recordCount.map { .integer(Int64(clamping: $0)) } ?? .null
    return object
  }
}

extension Thinning {
  var json: JSON {
    [
      "snapshots": .array(numbers.map { .integer(Int64($0)) }), "files": .integer(Int64(fileCount)),
      "size": .integer(Int64(byteCount)),
    ]
  }
}
