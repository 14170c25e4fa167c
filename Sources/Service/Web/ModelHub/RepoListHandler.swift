import Basics
import HubProtocol
import JSON
import Models
import Registry
import RegistryNode
import Upstream

/// Lists and describes models and data sets.
struct RepoListHandler {
  private static let pageSize = 1_000
  /// A page with cards or files ends early once it has this size.
  private static let pageByteCount = 16 << 20
  /// How many models a request looks at, unless it needs all.
  private static let scanCount = 5_000
  /// How many branches of a model a list shows, and how many tags of each.
  private static let branchCount = 20

  private let request: HubRequest
  private let readerPool: StoreReaderPool
  private let summaries: Summaries

  init(_ request: HubRequest, _ readerPool: StoreReaderPool, _ summaries: Summaries) {
    (self.request, self.readerPool, self.summaries) = (request, readerPool, summaries)
  }

  func information(_ name: String, _ revision: Revision) throws {
    let (members, isWhole) = try summaries.whole(name, revision, mayFetch: true)
    if !isWhole {
      request.warn(
        "\(HubName.id(of: name)) is shown without its task and tags, because this node cannot read its model card")
    }
    var answer = try completed(members, files: revision.list)
    if case .mirrored(let commit) = revision, let paths = commit.listDownload?.information.paths,
      var early = answer.object
    {
      (early["size"], early["files"]) = (nil, .count(paths.count))
      early["siblings"] = .array(paths.map { ["rfilename": .string($0)] })
      answer = .object(early)
    }
    request.answer(answer)
  }

  private func completed(_ members: JSONObject, files: FileList?) throws -> JSON {
    var members = members
    (members["private"], members["siblings"]) = (
      .bool(request.isPrivate), files?.siblings(withSizes: request.isSet("blobs"))
    )
    // Clients read the absence of these fields as "none", "no" or "not known".
    let optional = ["pipeline_tag", "library_name", "cardData", "xetEnabled", "hashAlgorithm", "storageVersion"]
    for member in request.all("expand", "expand[]")
    where members[member] == nil && !optional.contains(member) {
      throw HubError.unsupported("expand=\(member)")
    }
    return .object(members)
  }

  // MARK: Lists

  private typealias Item = (name: String, id: VersionID)

  /// The version that represents a model in lists: `main`, or a commit of a mirror that was fetched only by id.
  private static func item(_ name: String, _ notes: VersionTable) throws -> Item? {
    try (notes.ref(name, ModelOperation.main)?.id ?? notes.commits(of: name).first?.id).map { (name, $0) }
  }

  /// The same for a model that is asked for by its name. Without `main`, the newest version represents the model.
  private static func item(named name: String, _ notes: VersionTable) throws -> Item? {
    try item(name, notes) ?? notes.history(of: name).first.map { (name, $0.id) }
  }

  /// - Returns: the matching items, and the last name scanned as a cursor, which is nil at the end of the list.
  private func items(
    after start: String? = nil, scanning count: Int = .max, taking limit: Int = .max, where isWanted: (String) -> Bool
  ) throws -> (items: [Item], last: String?) {
    try readerPool.read(nil) { registry in
      var (items, last) = ([Item](), start)
      for _ in 0..<count {
        // Hidden names do not count, so that none becomes a cursor or shortens a page.
        repeat { last = try registry.notes.name(after: last) } while last.map(request.maySee) == false
        guard let name = last else { break }
        if HubName.isValid(name), isWanted(name), let item = try Self.item(name, registry.notes) { items.append(item) }
        if items.count == limit { break }
      }
      return (items, last)
    }
  }

  /// The short summaries of the items, without those whose version cannot be read.
  private func summarize(_ items: [Item]) -> [(item: Item, members: JSONObject)] {
    let found = items.map { ($0, try? summaries.short($0.name, $0.id)) }
    if case let count = found.count(where: { $0.1?.isWhole != true }), count > 0 {
      request.warn(
        "this node cannot read \(counted(count, "model card")), so this list may lack some models or their tags")
    }
    return found.compactMap { item, summary in summary.map { (item, $0.members) } }
  }

  private static func tags(_ members: JSONObject) -> [String] {
    (members["tags"]?.array ?? []).compactMap(\.string)
      + [("pipeline_tag", "pipeline_tag"), ("library", "library_name")].compactMap { kind, member in
        members[member]?.string.map { "\(kind):\($0)" }
      }
  }

  func list(hasDataSets: Bool) throws {
    let (limit, owner) = (try request.limit(Self.pageSize), request["author"]?.lowercased())
    let words = request["search"]?.lowercased().split(separator: " ") ?? []
    let wanted = Set(
      request.all("filter") + ["pipeline_tag", "library"].flatMap { kind in request.all(kind).map { "\(kind):\($0)" } })
    let key = request["sort"].map { ["last_modified": "lastModified", "created_at": "createdAt"][$0] ?? $0 }
    guard [nil, "lastModified", "createdAt"].contains(key) else {
      throw HubError.bad(
        "this server does not support sort=\((key ?? "").prefix(40)); sort by lastModified or createdAt")
    }
    guard request["direction"] == nil || key != nil && ["1", "-1"].contains(request["direction"]) else {
      throw HubError.bad("the parameter \"direction\" must be 1 or -1, and requires the parameter \"sort\"")
    }
    let scan = try items(
      after: key == nil ? request["cursor"] : nil, scanning: key == nil ? Self.scanCount : .max,
      taking: key == nil && wanted.isEmpty ? limit : .max
    ) { name in
      HubName.isDataSet(name) == hasDataSets && (owner == nil || owner == HubName.owner(of: name)?.lowercased())
        && words.allSatisfy { HubName.id(of: name).lowercased().contains($0) }
    }
    var found = summarize(scan.items).filter {
      wanted.isEmpty || wanted.isSubset(of: Self.tags($0.members))
    }
    // The cursor is a time and a name. Unlike an offset, it stays valid when models are added or deleted.
    func place(_ one: (item: Item, members: JSONObject)) -> String {
      key.map { "\(one.members[$0]?.string ?? "") \(one.item.name)" } ?? one.item.name
    }
    if key != nil {
      let isBefore: (String, String) -> Bool = request["direction"] == "1" ? (<) : (>)
      found = found.map { (place($0), $0) }.filter { place, _ in request["cursor"].map { isBefore($0, place) } ?? true }
        .sorted { isBefore($0.0, $1.0) }.map(\.1)
    }
    let expanded = request.all("expand", "expand[]")
    let hasFiles = request.isSet("full") || expanded.contains("siblings")
    let hasCards = request.isSet("cardData") || expanded.contains("cardData")
    var (page, byteCount) = ([JSON](), 0)
    for (item, members) in found.prefix(limit) where byteCount < Self.pageByteCount {
      let revision = try hasFiles || hasCards ? summaries.revision(item.name, item.id) : nil
      var members = members
      if hasCards, let revision {
        members["cardData"] = try summaries.whole(item.name, revision, mayFetch: false).members["cardData"]
      }
      if expanded.contains("branches") { members["branches"] = try branches(of: item.name) }
      let row = try completed(members, files: hasFiles ? revision?.list : nil)
      if revision != nil { byteCount += row.utf8().count }
      page.append(row)
    }
    let next = found.count > page.count ? place(found[page.count - 1]) : scan.last
    request.answer(.array(page), at: hasDataSets ? "api/datasets" : "api/models", next: next)
  }

  // MARK: For the web UI

  func summariesByName() throws {
    let names = request.all("name").filter { !TrashItem.isPlace($0) && request.maySee($0) }
    guard names.count <= 100 else { throw HubError.tooLarge("a request may ask for at most 100 entries") }
    let items = try readerPool.read(nil) { registry in try names.compactMap { try Self.item(named: $0, registry.notes) }
    }
    let rows = try summarize(items).map { item, members in
      var members = members
      members["branches"] = try branches(of: item.name)
      return (item.name, try completed(members, files: nil))
    }
    request.answer(.object(JSONObject(rows)))
  }

  /// The first branches of a model, each with its version and that version's tags. `main` comes first.
  private func branches(of name: String) throws -> JSON {
    let refs = try readerPool.now { try $0.notes.refs(of: name) }
    let byVersion = Dictionary(grouping: refs, by: \.id)
    let own = refs.filter { !$0.isTag && !Mirror.isReserved($0.name) }
    let sorted = own.filter { $0.name == ModelOperation.main } + own.filter { $0.name != ModelOperation.main }
    return .array(
      sorted.prefix(Self.branchCount).map { branch in
        let others = byVersion[branch.id, default: []]
        // Clients know a mirror's version by the upstream's commit. The name of its branch has only 40 of the digits.
        var commit = JSON.string("\(branch.id)")
        if let key = others.lazy.compactMap({ Mirror.commit(ofBranch: $0.name) }).first {
          commit = (try? summaries.short(name, branch.id))?.members["sha"] ?? .string("\(key)")
        }
        let tags = others.filter(\.isTag).prefix(Self.branchCount).map { JSON.string($0.name) }
        return ["name": .string(branch.name), "commit": commit, "tags": .array(tags)]
      })
  }

  func tags() throws {
    var counts: [Bool: [String: Int]] = [:]
    for (item, members) in summarize(try items { _ in true }.items) {
      for tag in Set(Self.tags(members))
      where ["pipeline_tag:", "task_categories:", "library:", "license:"].contains(where: tag.hasPrefix) {
        counts[HubName.isDataSet(item.name), default: [:]][tag, default: 0] += 1
      }
    }
    func list(_ counts: [String: Int]?) -> JSON {
      .object(JSONObject((counts ?? [:]).sorted(by: <).map { ($0, .count($1)) }))
    }
    request.answer(["models": list(counts[false]), "datasets": list(counts[true])])
  }

  func trash() throws {
    let (name, revision) = (request.all("name").first, request.all("revision").first)
    guard name != nil || revision == nil else {
      throw HubError.bad("the parameter \"revision\" requires the parameter \"name\"")
    }
    let (deletions, details, length) = try readerPool.read(nil) { registry in
      // A hidden name is not looked up, since it may be the former name of a model that the caller may see.
      let all =
        try name.map { try request.maySee($0) ? registry.deletions(of: $0, revision) : [] }
        ?? TrashOwners(registry.notes).deletions()
      let deletions = all.filter { $0.names.allSatisfy(request.maySee) }
      let details = try deletions.map(\.item).map { item in
        (
          count: try registry.notes.standings(of: item.place).count(where: \.standing.isFinished),
          face: try registry.face(of: item), size: try registry.byteCount(of: item)
        )
      }
      return (deletions, details, registry.length)
    }
    let items = deletions.map(\.item)
    let expiries = try items.isEmpty ? [] : readerPool.ownAccess().expiries(of: items, at: length)
    let rows = items.enumerated().map { index, item -> JSON in
      let (count, face, size) = details[index]
      let id: JSON = face.map { .string("\($0.id)") } ?? .null
      return [
        "name": .string(deletions[index].name), "time": Summaries.time(item.time),
        "expiry": Summaries.time(expiries[index]),
        "versions": .count(count), "wholeModel": .bool(item.isWholeModel), "id": id,
        "message": .string(face?.title ?? ""), "size": .count(size),
        "writable": .bool(deletions[index].names.allSatisfy(request.mayWrite)),
      ]
    }
    request.answer(.array(rows))
  }
}
