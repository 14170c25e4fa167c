internal import JSON

/// What the manifest of a snapshot adds to that of a backup.
package struct SnapshotFacts: Sendable, Equatable {
  /// The files that the snapshot needs from its repository.
  package var files: [LargeFile] = []
  /// What the node could not get, in words; nil for a complete snapshot.
  package var lacks: String?
  /// Whether a majority confirmed that the node had every signed write.
  package var isFresh = true
  /// Tells databases apart, and a restored cluster from its original.
  package var cluster = ""
  package var signedLength: UInt64 = 0

  package init() {}

  init?(_ json: JSON?) {
    guard let json, let list = json["files"]?.array else { return nil }
    for item in list {
      guard let size = item["size"]?.unsigned, let file = LargeFile(name: item["name"]?.string ?? "", size: size) else {
        return nil
      }
      files.append(file)
    }
    (lacks, isFresh) = (json["lacks"]?.string, json["fresh"] == true)
    (cluster, signedLength) = (json["cluster"]?.string ?? "", json["signedLength"]?.unsigned ?? 0)
  }

  var json: JSON {
    [
      "files": .array(files.map { ["name": .string($0.name), "size": .integer(Int64(clamping: $0.size))] }),
      "lacks": lacks.map { .string($0) } ?? .null, "fresh": .bool(isFresh), "cluster": .string(cluster),
      "signedLength": .integer(Int64(clamping: signedLength)),
    ]
  }
}
