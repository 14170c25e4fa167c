import ByteCoding
package import JSON
import Registry

/// What a running node knows of the replicas of model versions.
package struct ReplicaStatus: Sendable {
  package var versionCount = 0
  /// The number of versions of which this node has all files.
  package var keptCount = 0
  /// The number of finished versions that fewer than a majority of the members have.
  package var shortCount = 0
  /// See ``StoreSpace/trash``.
  package var trashByteCount: UInt64?
  package var waits: [NodeWait] = []

  package init() {}

  package init?(_ json: JSON?) {
    guard let json, let count = json["versions"]?.integer else { return nil }
    (versionCount, keptCount, shortCount) = (
      Int(count), Int(json["kept"]?.integer ?? 0), Int(json["short"]?.integer ?? 0)
    )
    trashByteCount = json["trashBytes"]?.unsigned
    waits = (json["waiting"]?.array ?? []).map { NodeWait($0["reason"]?.string ?? "", $0["text"]?.string ?? "") }
  }

  private var members: [(String, JSON)] {
    [("versions", versionCount), ("kept", keptCount), ("short", shortCount)].map { ($0, .integer(Int64($1))) }
  }

  package var counts: JSON { .object(JSONObject(members)) }
  package var json: JSON {
    var object = JSONObject(members + [("waiting", .array(waits.map { $0.json { "\($0)" } }))])
    object["trashBytes"] = trashByteCount.map { .integer(Int64(clamping: $0)) }
    return .object(object)
  }
}
