import Basics
import ByteCoding
import HTTP
import HubProtocol
import HypercoreCrypto
import JSON
import Models
import Registry
import RegistryNode
import Upstream

/// Answers questions about the files, branches and history of one model.
struct RepoInfoHandler {
  private static let pageSize = 100

  private let request: HubRequest
  private let readerPool: StoreReaderPool
  private let mirrors: Mirrors

  init(_ request: HubRequest, _ readerPool: StoreReaderPool, _ mirrors: Mirrors) {
    (self.request, self.readerPool, self.mirrors) = (request, readerPool, mirrors)
  }

  private static func time(_ version: ModelVersion) -> JSON { Summaries.time(version.time) }

  func tree(_ name: String, _ revision: String, _ folder: String) throws {
    let found = try mirrors.revision(name, revision, for: request)
    let items = try found.list.tree(of: folder, isRecursive: request.isSet("recursive"))
    request.answer(.array(try completed(items, name, found, hasCommits: request.isSet("expand")).map { .object($0) }))
  }

  private func completed(
    _ items: [JSONObject], _ name: String, _ revision: Revision, hasCommits: Bool
  ) throws -> [JSONObject] {
    switch revision {
    case .own(let listing): return try hasCommits ? withCommits(items, name, listing) : items
    case .mirrored(let commit):
      let kept = Set(exactly: commit.kept?.files.map(\.path) ?? [])
      return items.map { item in
        var item = item
        if item["type"] == "file", !kept.contains(item["path"]?.string ?? "") { item["kept"] = false }
        if hasCommits { item["lastCommit"] = .object(Self.commit(commit.snapshot)) }
        return item
      }
    }
  }

  /// The single commit that is reported for a mirror, which has no history.
  private static func commit(_ snapshot: HubSnapshot) -> JSONObject {
    JSONObject([
      ("id", .string("\(snapshot.id)")), ("title", .string("Fetched from \(snapshot.source)")), ("message", ""),
      ("authors", .array([])),
      ("date", Summaries.time("lastModified", of: snapshot)),
    ])
  }

  func paths(_ name: String, _ revision: String) throws {
    let body = try request.body()
    let (json, form) = (try? JSON(parsing: body), try? RequestTarget("?" + String(decoding: body, as: UTF8.self)))
    guard json != nil || body.first != UInt8(ascii: "{") else { throw HubError.bad("the body is not JSON") }
    let named =
      json?["paths"].map { $0.array ?? [$0] }?.compactMap(\.string)
      ?? form?.parameters.filter { $0.name == "paths" }.map(\.value)
    let (paths, found) = (Set(exactly: named ?? []), try mirrors.revision(name, revision, for: request))
    var items = try completed(
      found.list.items { paths.contains($0) }, name, found,
      hasCommits: json?["expand"] == true || form?["expand"]?.lowercased() == "true" || request.isSet("expand"))
    // The Python client copies no file without `xetHash`. A value of this form keeps it from downloading by Xet.
    for index in items.indices {
      items[index]["xetHash"] = items[index]["lfs"]?["oid"]?.string.map { .string("sha256:" + $0) }
    }
    request.answer(.array(items.map { .object($0) }))
  }

  /// Adds the version in which each file or folder has last changed.
  private func withCommits(_ items: [JSONObject], _ name: String, _ listing: Listing) throws -> [JSONObject] {
    var (items, newer) = (items, (id: listing.id, version: listing.version))
    var open = Dictionary(items.indices.map { (ExactText(items[$0]["path"]?.string ?? ""), $0) }) { first, _ in first }
    var line = Ancestry(of: name)
    while !open.isEmpty {
      // Take a reader from the pool for each step, so that a long history does not block other requests.
      let older = try readerPool.read(name, "\(listing.id)") { try line.version(before: newer, $0) }
      let paths =
        older.map { newer.version.changes(since: $0.version.files).map { ExactText($0.path) } } ?? Array(open.keys)
      let commit: JSON = [
        "id": .string("\(newer.id)"), "title": .string(Self.title(newer.version)), "date": Self.time(newer.version),
      ]
      for path in Commit.folders(of: paths).union(paths) {
        open.removeValue(forKey: path).map { items[$0]["lastCommit"] = commit }
      }
      newer = older ?? newer
    }
    return items
  }

  private static func title(_ version: ModelVersion) -> String { String(version.message.prefix { !$0.isNewline }) }

  func refs(_ name: String) throws {
    // llama.cpp asks for the refs first, so this request must be able to start a mirror.
    let main = Result { try mirrors.revision(name, ModelOperation.main, for: request, needing: .paths) }
    let refs: [Upstream.Ref]
    if case .mirrored(let commit)? = try? main.get() {
      refs = try refsOfMirror(name, main: commit.snapshot.id)
    } else {
      let own = try readerPool.read(name) { registry in
        if try !registry.isPublished(name) { _ = try main.get() }
        return try registry.notes.refs(of: name)
      }
      refs = try readerPool.now { try $0.notes.isMirror(name) } ? refsOfMirror(name, main: nil) : own.map(Self.ref)
    }
    let lists = Upstream.Ref.kinds.map { kind -> (String, JSON) in
      let some = refs.filter { $0.kind == kind && (kind != "pullRequests" || request.isSet("include_prs")) }
      return (
        kind,
        .array(
          some.map { ["name": .string($0.name), "ref": .string($0.path), "targetCommit": .string("\($0.commit)")] })
      )
    }
    request.answer(.object(JSONObject(lists)))
  }

  private static func ref(_ own: VersionTable.Ref) -> Upstream.Ref {
    Upstream.Ref(kind: own.isTag ? "tags" : "branches", name: own.name, commit: GitID(own.id))
  }

  /// The upstream's refs and the registry's. A name that does not follow the upstream has the commit that it has here.
  private func refsOfMirror(_ name: String, main: GitID?) throws -> [Upstream.Ref] {
    var (refs, isFresh) = try mirrors.upstreamRefs(of: name, for: request)
    func merge(_ ref: Upstream.Ref) {
      guard let index = refs.firstIndex(where: { [$0.name, $0.path].contains(ref.name) }) else {
        return refs.append(ref)
      }
      refs[index].commit = ref.commit
    }
    if let main { merge(Upstream.Ref(kind: "branches", name: ModelOperation.main, commit: main)) }
    let refreshes = isFresh && readerPool.settings.upstream?.refreshMilliseconds != nil
    let all = try readerPool.now { try $0.notes.refs(of: name) }
    for own in all where (own.isTag || !Mirror.isReserved(own.name)) && (main == nil || own.name != ModelOperation.main)
    {
      var (ref, version) = (Self.ref(own), try readerPool.listing(name, own.name).version)
      ref.commit = Mirror.gitID(of: version) ?? ref.commit
      let isHeld = all.contains { $0.name == Mirror.hold(of: own.name) }
      if !refreshes || own.isTag || isHeld || version.author != Mirror.author { merge(ref) }
    }
    return refs
  }

  func commits(_ name: String, _ revision: String) throws {
    let limit = try request.limit(Self.pageSize)
    if case .mirrored(let commit) = try mirrors.revision(name, revision, for: request) {
      return request.answer([.object(Self.commit(commit.snapshot))], ["X-Total-Count": "1"])
    }
    let (commits, rest, count) = try readerPool.read(name, revision) { registry in
      var line = Ancestry(of: name)
      let all = try line.all(from: registry.resolve(name, request["cursor"] ?? revision), registry)
      let commits = try all.prefix(limit).map { id -> JSON in
        let version = try registry.version(name, id)
        let title = Self.title(version)
        return [
          "id": .string("\(id)"), "title": .string(title),
          "message": .string(String(version.message.dropFirst(title.count).drop(while: \.isNewline))),
          "date": Self.time(version), "authors": [["user": .string(version.author)]],
        ]
      }
      return (commits, all.dropFirst(limit).first?.description, all.count)
    }
    request.answer(
      .array(commits), ["X-Total-Count": "\(count)"], at: "\(HubName.apiPath(of: name))/commits/\(rest ?? "")",
      next: rest)
  }

  /// Lists the versions of a model for the web UI. No other hub has this route.
  func versions(_ name: String) throws {
    let holders = try readerPool.access(for: request.caller).holders()
    let start = max(request["cursor"].flatMap { Int($0) } ?? 0, 0)
    let (page, count) = try readerPool.read(name) { registry in
      try registry.require(name)
      let all = try registry.history(of: name)
      guard !all.isEmpty else { throw HubError.noRevision("\(name) has no versions; \(SignedRegistry.pinning(name))") }
      let refs = Dictionary(grouping: try registry.notes.refs(of: name), by: \.id)
      let page = try all.dropFirst(start).prefix(Self.pageSize).map { id, _, _ -> JSON in
        let version = try registry.version(name, id)
        let before = try version.parent.map { try registry.notes.version(name, $0)?.files } ?? []
        func names(isTag: Bool) -> JSON {
          .array(refs[id, default: []].filter { $0.isTag == isTag }.map { .string($0.name) })
        }
        let key = refs[id, default: []].lazy.compactMap { Mirror.commit(ofBranch: $0.name) }.first
        let commit = key.map { Mirror.gitID(of: version) ?? GitID($0) }
        return [
          "id": .string("\(id)"), "upstream": commit.map { .string("\($0)") } ?? .null,
          "parent": version.parent.map { .string("\($0)") } ?? .null,
          "tags": names(isTag: true),
          "branches": names(isTag: false), "time": Self.time(version), "author": .string(version.author),
          "message": .string(version.message), "files": .count(version.files.count), "size": .count(version.byteCount),
          "copies": .count(try registry.notes.standing(name, id).map { holders.count($0) } ?? 0),
          "changes": before.map { Self.summary(version.changes(since: $0)) } ?? .null,
        ]
      }
      return (page, all.count)
    }
    request.answer(
      ["needed": .count(holders.needed), "writable": .bool(request.mayWrite(name)), "versions": .array(page)],
      at: "\(HubName.apiPath(of: name))/versions",
      next: count - page.count > start ? "\(start + page.count)" : nil)
  }

  func changes(_ name: String, _ revision: String) throws {
    let version = try readerPool.listing(name, revision).version
    guard
      let before = try version.parent.map({ id in try readerPool.now { try $0.notes.version(name, id)?.files } }) ?? []
    else {
      throw HubError(
        404, "cannot list the changes, because the parent of this version was deleted", code: "EntryNotFound")
    }
    func sizes(_ files: [ModelVersion.File]) -> [ExactText: JSON] {
      Dictionary(files.map { (ExactText($0.path), .count($0.byteCount)) }) { first, _ in first }
    }
    let (old, new) = (sizes(before), sizes(version.files))
    request.answer(
      .array(
        version.changes(since: before).map {
          [
            "change": .string($0.kind.rawValue), "path": .string($0.path), "size": new[$0.path] ?? .null,
            "oldSize": old[$0.path] ?? .null,
          ]
        }))
  }

  private static func summary(_ changes: [ModelVersion.Change]) -> JSON {
    func count(_ kind: ModelVersion.Change.Kind) -> JSON { .count(changes.count { $0.kind == kind }) }
    return [
      "added": count(.add), "changed": count(.change), "removed": count(.remove),
      "first": .array(changes.prefix(20).map { ["change": .string($0.kind.rawValue), "path": .string($0.path)] }),
    ]
  }
}
