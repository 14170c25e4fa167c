package import ByteCoding
internal import JSON

/// What the manifest of a snapshot adds to that of a backup. Optional facts are missing in snapshots of 0.4.0.
package struct SnapshotFacts: Sendable, Equatable {
  /// The large files that the snapshot needs from its repository.
  package var files: [LargeFile] = []
  /// The same for its ``BlockPacks``.
  package var packs: [LargeFile] = []
  /// What the node could not get, in words; nil for a complete snapshot.
  package var lacks: String?
  /// Whether it lacks files of drives without versions, which a complete snapshot may.
  package var lacksDrives = false
  /// Whether a majority confirmed that the node had every signed write.
  package var isFresh = true
  /// Tells databases apart, and a restored cluster from its original.
  package var cluster = ""
  package var isRestored = false
  /// Tells stores without a database apart, whose first log may be the same.
  package var store: String?
  /// When the cluster's first snapshot in the folder was made, which may be gone.
  package var since: UInt64?
  /// Whether the node is a member, whose secrets keep the key of a restored cluster.
  package var isMember: Bool?
  /// The length and the tree hash of the signed view.
  package var signedLength: UInt64 = 0
  package var signedHash: Fixed32?
  /// The signed hashes of snapshots from which this one has diverged. A later node may lack the hashes that show it.
  package var diverged: Set<Fixed32> = []
  /// How many entries of each writer its view has applied, signed or not. Stored blocks may be fewer, or more.
  package var applied: [Fixed32: UInt64] = [:]
  /// When it was made, or later if a clock that was ahead has dated an earlier snapshot of the cluster.
  package var time: UInt64?
  package var nodeName: String?
  package var recordCount: UInt64?
  /// The time of the last snapshot of a database that this one has displaced; see ``SnapshotSummary``.
  package var displacedTime: UInt64?

  package init() {}

  init?(_ json: JSON?) {
    guard let json, let files = Self.list(json["files"]), let packs = Self.list(json["packs"] ?? []) else { return nil }
    (self.files, self.packs) = (files, packs)
    (lacks, lacksDrives, isFresh) = (json["lacks"]?.string, json["lacksDrives"] == true, json["fresh"] == true)
    (cluster, isRestored) = (json["cluster"]?.string ?? "", json["restored"] == true)
    signedLength = json["signedLength"]?.unsigned ?? 0
    signedHash = (json["signedHash"]?.string).flatMap { Hex.decode($0) }.flatMap { Fixed32($0) }
    (time, nodeName, recordCount) = (json["time"]?.unsigned, json["node"]?.string, json["records"]?.unsigned)
    (store, since, isMember) = (json["store"]?.string, json["since"]?.unsigned, json["member"]?.bool)
    displacedTime = json["displaced"]?.unsigned
    for (name, length) in json["applied"]?.object ?? JSONObject() {
      if let writer = Hex.decode(name).flatMap({ Fixed32($0) }) { applied[writer] = length.unsigned }
    }
    let texts: [String] = json["diverged"]?.array?.compactMap { $0.string } ?? []
    diverged = Set(texts.compactMap { Hex.decode($0) }.compactMap { Fixed32($0) })
  }

  private static func list(_ json: JSON?) -> [LargeFile]? {
    let files = json?.array?.compactMap { item in
      item["size"]?.unsigned.flatMap { LargeFile(name: item["name"]?.string ?? "", size: $0) }
    }
    return files?.count == json?.array?.count ? files : nil
  }

  var json: JSON {
    func number(_ value: UInt64?) -> JSON { value.map { .integer(Int64(clamping: $0)) } ?? .null }
    func text(_ value: String?) -> JSON { value.map { .string($0) } ?? .null }
    func list(_ files: [LargeFile]) -> JSON {
      .array(files.map { ["name": .string($0.name), "size": number($0.size)] })
    }
    let hashes: [JSON] = diverged.sorted(by: <).map { .string($0.description) }
    let lengths = JSONObject(applied.keys.sorted(by: <).map { ($0.description, number(applied[$0])) })
    return [
      "files": list(files), "packs": list(packs), "lacks": text(lacks), "lacksDrives": .bool(lacksDrives),
      "fresh": .bool(isFresh), "cluster": .string(cluster), "restored": .bool(isRestored),
      "signedLength": number(signedLength), "signedHash": text(signedHash?.description), "time": number(time),
      "node": text(nodeName), "records": number(recordCount), "store": text(store), "since": number(since),
      "member": isMember.map { .bool($0) } ?? .null, "displaced": number(displacedTime), "diverged": .array(hashes),
      "applied": .object(lengths),
    ]
  }
}
