import Basics
import ByteCoding
import Glibc
import HubProtocol
import HypercoreCrypto
import JSON
import ModelCard
import Models
import Registry
import RegistryNode
import SchemaJSON
import Synchronization
import Upstream

/// Builds a model's metadata from its version and the front matter of its model card. Versions never change, so
/// summaries are cached, and lists read each card once.
final class Summaries: Sendable {
  private struct Key: Hashable {
    let name: String
    let id: VersionID
  }

  private static let rememberedCount = 50_000
  /// The JSON fields that lists include. The other fields can be long.
  private static let short: Set = [
    "_id", "id", "modelId", "entry", "sha", "author", "lastModified", "createdAt", "gated", "disabled", "tags",
    "downloads", "likes",
    "pipeline_tag", "library_name", "size", "files", "upstream", "hashAlgorithm", "storageVersion",
  ]

  private let readerPool: StoreReaderPool
  private let kept: KeptCommits
  private let known = Mutex([Key: JSONObject]())
  private let firstVersions = Mutex([String: (id: VersionID, time: UInt64)]())

  init(_ readerPool: StoreReaderPool, _ kept: KeptCommits) { (self.readerPool, self.kept) = (readerPool, kept) }

  /// A substitute for a model's id in the public hub's database, derived from its name.
  static func number(of name: String) -> JSON { .string(String(Blake2b.hash(Array(name.utf8)).description.prefix(24))) }

  /// Formats a timestamp. It is capped, because publishers choose it and clients fail on five-digit years.
  static func time(_ milliseconds: UInt64) -> JSON { .string(timeText(milliseconds: min(milliseconds, 1 << 47))) }

  /// A timestamp field from the upstream, or the time of the fetch if that field is missing or invalid.
  static func time(_ member: String, of snapshot: HubSnapshot) -> JSON {
    guard let named = snapshot.information[member], isTime(named) else { return time(snapshot.time) }
    return named
  }

  /// Whether a value is a valid ISO 8601 time in UTC, since 1970. One malformed time makes a client reject a whole list.
  private static func isTime(_ json: JSON?) -> Bool {
    guard let text = json?.string, let time = try? DateText.parse(text), time >= 0 else { return false }
    let shape = String(decoding: text.utf8.map { 48...57 ~= $0 ? 48 : $0 }, as: UTF8.self)
    return ["0000-00-00T00:00:00Z", "0000-00-00T00:00:00.000Z"].contains(shape)
  }

  func revision(_ name: String, _ id: VersionID) throws -> Revision {
    let listing = try readerPool.now { Listing(id, try $0.version(name, id)) }
    return try kept.commit(name, of: listing).map { .mirrored($0) } ?? .own(listing)
  }

  /// The short summary of a version. It fetches nothing, since lists must not wait for peers.
  ///
  /// - Returns: the JSON fields, and whether the model card could be read.
  func short(_ name: String, _ id: VersionID) throws -> (members: JSONObject, isWhole: Bool) {
    if let members = known.withLock({ $0[Key(name: name, id: id)] }) { return (members, true) }
    let (members, isWhole) = try whole(name, revision(name, id), mayFetch: false)
    return (Self.shortened(members), isWhole)
  }

  private static func shortened(_ members: JSONObject) -> JSONObject {
    JSONObject(members.filter { short.contains($0.key) }.map { ($0.key, $0.value) })
  }

  func whole(_ name: String, _ revision: Revision, mayFetch: Bool) throws -> (members: JSONObject, isWhole: Bool) {
    let (list, id) = (revision.list, JSON.string(HubName.id(of: name)))
    var members = JSONObject([
      ("_id", Self.number(of: name)), ("id", id), ("modelId", id), ("entry", .string(name)),
      ("sha", .string("\(list.id)")),
      ("author", HubName.owner(of: name).map { .string($0) } ?? .null), ("gated", false), ("disabled", false),
      ("size", .count(list.byteCount)), ("files", .count(list.files.count)),
    ])
    var (isWhole, version) = (true, VersionID?.none)
    switch revision {
    case .own(let listing):
      let file = (try? listing.file("README.md")).flatMap { $0.byteCount <= DownloadHandler.cardByteCount ? $0 : nil }
      // A card that cannot be read must not stop a download.
      let card = try? file.map { try VersionFiles(listing.version, readerPool, mayFetch: mayFetch).bytes(of: $0) } ?? []
      let head = CardHead(card ?? [])
      (isWhole, version) = (card != nil, listing.id)
      (members["lastModified"], members["createdAt"]) = (
        Self.time(listing.version.time), try created(name).map(Self.time)
      )
      members["tags"] = .array(head.tags(isOfDataSet: HubName.isDataSet(name)).map { .string($0) })
      (members["pipeline_tag"], members["library_name"]) = (
        head.task.map { .string($0) }, head.library.map { .string($0) }
      )
      members["cardData"] = head.dataForClients.map { .object($0) }
    case .mirrored(let commit):
      let (snapshot, count) = (commit.snapshot, commit.kept.map { $0.files.count - 1 } ?? 0)
      members["upstream"] = [
        "url": .string(snapshot.source), "commit": .string("\(list.id)"), "fetched": Self.time(snapshot.time),
        "keptFiles": .count(count),
      ]
      for (key, value) in snapshot.information where members[key] == nil { members[key] = value }
      // An upstream may give these two fields only when it is asked for them.
      if members["hashAlgorithm"] == nil, list.id.isLong { members["hashAlgorithm"] = "sha256" }
      if members["storageVersion"] == nil, list.files.contains(where: { ContentCheck.obstacle(toChecking: $0) != nil })
      {
        members["storageVersion"] = 2
      }
      for key in ["lastModified", "createdAt"] { members[key] = Self.time(key, of: snapshot) }
      members["tags"] = .array(members["tags"]?.array?.filter { $0.string != nil } ?? [])
      version = commit.kept?.id
    }
    for key in ["downloads", "likes"] where members[key] == nil { members[key] = 0 }
    if isWhole, let version {
      known.withLock { known in
        if known.count >= Self.rememberedCount { known = [:] }
        known[Key(name: name, id: version)] = Self.shortened(members)
      }
    }
    return (members, isWhole)
  }

  private func created(_ name: String) throws -> UInt64? {
    try readerPool.now { registry in
      if let first = firstVersions.withLock({ $0[name] }), try registry.notes.standing(name, first.id) != nil {
        return first.time
      }
      let first = try registry.history(of: name).last
      firstVersions.withLock { known in
        if known.count >= Self.rememberedCount { known = [:] }
        known[name] = first.map { ($0.id, $0.time) }
      }
      return first?.time
    }
  }
}
