/// What a request of a hub's client asks for (docs/reference/formats/hub.md).
package enum HubRoute: Equatable, Sendable {
  package enum Action: Equatable, Sendable {
    case information(revision: String)
    case tree(revision: String, folder: String)
    case paths(revision: String)
    case refs
    case commits(revision: String)
    case versions
    case changes(revision: String)
    case card(revision: String)
    case file(revision: String, path: String)
    case link(revision: String, path: String)
    case manifest(choice: String)
    case blob(digest: String)
    case discussions
    /// One of the addresses that clients print for people.
    case page(revision: String?, isCommit: Bool)
    case checkRight(writes: Bool)
    case preupload(branch: String)
    case offerFiles
    case xetToken, xetDownload
    case commit(branch: String)
    case makeTag(revision: String)
    case makeBranch(String)
    case describeRollback(branch: String)
    case rollBack(branch: String)
    case deleteRef(String, isTag: Bool)
    case squash(branch: String)
    /// The body names the model that they change.
    case duplicate, offerCopies

    /// Whether the answer is given without a look at the model.
    package var isSameForAllNames: Bool {
      switch self {
      case .discussions, .page: true
      default: false
      }
    }
  }

  /// Also a data set, by the name of its entry.
  case model(String, Action)
  case list(hasDataSets: Bool)
  case summaries, tags, trash, whoAmI, checkCard, create, delete, move, undelete
  case largeFile(hash: String)
  case xorb(session: String, name: String)
  case shard(session: String)
  /// A path of the protocol that this server does without.
  case unknown

  /// The first segments of the node's own paths. No model can have them as its owner.
  package static let reserved: Set = ["api", "v2", "entries", "entry", "drives", "calls", "outcome"]

  /// Names have one or two segments, and `datasets` may be an owner, so a path can have several meanings. The one
  /// with the longer name comes first.
  ///
  /// - Parameters:
  ///   - path: decoded segments.
  ///   - isVisit: whether a browser asks.
  /// - Returns: none for a path that is not the hub's.
  package static func meanings(_ method: String, _ path: [String], isVisit: Bool = false) -> [HubRoute] {
    let method = method == "HEAD" ? "GET" : method
    func models(_ path: ArraySlice<String>, areDataSets: Bool = false, _ action: ([String]) -> Action?) -> [HubRoute] {
      [2, 1].filter { $0 <= path.count }.compactMap { count in
        var (id, rest) = (path.prefix(count).joined(separator: "/"), Array(path.dropFirst(count)))
        if rest == ["info", "lfs", "objects", "batch"] {
          if id.hasSuffix(".git") { id.removeLast(4) } else { rest = ["info"] }
        }
        return action(rest).map { .model(HubName.name(of: id, isDataSet: areDataSets), $0) }
      }
    }
    var found: [HubRoute]
    switch path.first {
    case "api" where path.count > 2 && ["models", "datasets"].contains(path[1]):
      found = models(path[2...], areDataSets: path[1] == "datasets") { action(method, $0) }
    case "api": found = service(method, Array(path.dropFirst())).map { [$0] } ?? []
    case "v2":
      found = models(path[1...]) { rest in
        guard method == "GET", rest.count == 2 else { return nil }
        return rest[0] == "manifests" ? .manifest(choice: rest[1]) : rest[0] == "blobs" ? .blob(digest: rest[1]) : nil
      }
    case let first? where !reserved.contains(first) && !first.hasPrefix("@"):
      func action(_ rest: [String], isWhole: Bool) -> Action? {
        guard method == "GET" else {
          return method == "POST" && rest == ["info", "lfs", "objects", "batch"] ? .offerFiles : nil
        }
        if rest.count > 1, ["commit", "tree", "blob"].contains(rest[0]) {
          return .page(revision: rest[1], isCommit: rest[0] == "commit")
        }
        if isVisit, rest.isEmpty, isWhole { return .page(revision: nil, isCommit: false) }
        guard rest.count > 2, ["resolve", "raw"].contains(rest[0]) else { return nil }
        return .file(revision: rest[1], path: rest[2...].joined(separator: "/"))
      }
      return models(path[...]) { action($0, isWhole: path.count == 2) }
        + (first == "datasets" ? models(path[1...], areDataSets: true) { action($0, isWhole: path.count == 3) } : [])
    default: return []
    }
    if found.isEmpty { found = [.unknown] }
    return found
  }

  /// Which of several meanings counts when the registry has none of their names.
  package static func likeliest(of routes: [HubRoute]) -> HubRoute {
    routes.first {
      guard case .model(let name, _) = $0 else { return true }
      return name.split(separator: "/").first != "datasets" && !name.hasSuffix("/refs") || HubName.isDataSet(name)
    } ?? routes[0]
  }

  private static func service(_ method: String, _ path: [String]) -> HubRoute? {
    switch (method, path) {
    case ("GET", ["models"]), ("GET", ["datasets"]): .list(hasDataSets: path[0] == "datasets")
    case ("GET", ["summaries"]): .summaries
    case ("GET", ["tags"]): .tags
    case ("GET", ["trash"]): .trash
    case ("GET", ["whoami-v2"]): .whoAmI
    case ("POST", ["validate-yaml"]): .checkCard
    case ("POST", ["repos", "create"]): .create
    case ("DELETE", ["repos", "delete"]): .delete
    case ("POST", ["repos", "move"]): .move
    case ("POST", ["repos", "undelete"]): .undelete
    case ("PUT", _) where path.count == 2 && path[0] == "lfs": .largeFile(hash: path[1])
    case ("POST", _) where path.count == 6 && path[0] == "xet" && path[2...4] == ["v1", "xorbs", "default"]:
      .xorb(session: path[1], name: path[5])
    case ("POST", _) where path.count == 4 && path[0] == "xet" && path[2...] == ["v1", "shards"]:
      .shard(session: path[1])
    default: nil
    }
  }

  private static func action(_ method: String, _ path: [String]) -> Action? {
    let (word, rest) = (path.dropFirst().first ?? "", path.dropFirst(2).joined(separator: "/"))
    return switch (method, path.first ?? "", path.count) {
    case ("GET", _, 0): .information(revision: "main")
    case ("GET", "revision", 2): .information(revision: word)
    case ("GET", "tree", 2...): .tree(revision: word, folder: rest)
    case ("POST", "paths-info", 2): .paths(revision: word)
    case ("GET", "refs", 1): .refs
    case ("GET", "commits", 2): .commits(revision: word)
    case ("GET", "versions", 1): .versions
    case ("GET", "changes", 2): .changes(revision: word)
    case ("GET", "card", 2): .card(revision: word)
    case ("GET", "link", 3...): .link(revision: word, path: rest)
    case (_, "discussions", 1...): .discussions
    case ("GET", "auth-check", 1...2): .checkRight(writes: word == "write")
    case ("POST", "preupload", 2): .preupload(branch: word)
    case ("GET", "xet-write-token", 2): .xetToken
    case ("GET", "xet-read-token", 2): .xetDownload
    case ("POST", "commit", 2): .commit(branch: word)
    case ("POST", "tag", 2): .makeTag(revision: word)
    case ("POST", "branch", 2): .makeBranch(word)
    case ("GET", "rollback", 2): .describeRollback(branch: word)
    case ("POST", "rollback", 2): .rollBack(branch: word)
    case ("POST", "duplicate", 1): .duplicate
    case ("POST", "lfs-files", 2) where word == "duplicate": .offerCopies
    case ("POST", "super-squash", 2): .squash(branch: word)
    case ("DELETE", "tag", 2), ("DELETE", "branch", 2): .deleteRef(word, isTag: path[0] == "tag")
    default: nil
    }
  }

  package var isPage: Bool { if case .model(_, .page) = self { true } else { false } }

  /// Whether it needs the right to write.
  package var writes: Bool {
    switch self {
    case .create, .delete, .move, .undelete, .largeFile, .xorb, .shard: true
    case .model(_, .checkRight(let writes)): writes
    case .model(_, .preupload), .model(_, .offerFiles), .model(_, .xetToken), .model(_, .commit),
      .model(_, .makeTag), .model(_, .makeBranch), .model(_, .deleteRef), .model(_, .squash), .model(_, .duplicate),
      .model(_, .offerCopies), .model(_, .rollBack):
      true
    default: false
    }
  }

  /// Whether it changes the registry, or tells a client what need not be changed. The others that write only take files.
  package var needsFreshState: Bool {
    switch self {
    case .largeFile, .xorb, .shard, .model(_, .checkRight), .model(_, .offerFiles), .model(_, .xetToken),
      .model(_, .offerCopies):
      false
    default: writes
    }
  }

  /// Whether it reads where a branch or tag of a model points. What a whole commit id names never changes.
  package var looksUpRefs: Bool {
    guard case .model(_, let action) = self else { return false }
    switch action {
    case .information(let revision), .tree(let revision, _), .paths(let revision), .commits(let revision),
      .changes(let revision), .card(let revision), .file(let revision, _), .link(let revision, _):
      return revision.utf8.count < 40 || !revision.allSatisfy(\.isHexDigit)
    case .refs, .versions, .manifest, .describeRollback: return true
    default: return false
    }
  }

  /// The parameters of the query that the server honours; nil where none can change the answer.
  package var parameters: Set<String>? {
    switch self {
    case .list:
      [
        "author", "search", "limit", "cursor", "expand", "expand[]", "full", "cardData", "filter", "pipeline_tag",
        "library",
        "sort", "direction",
      ]
    case .summaries: ["name"]
    case .trash: ["name", "revision"]
    case .model(_, .information): ["blobs", "expand", "expand[]"]
    case .model(_, .tree): ["recursive", "expand"]
    case .model(_, .refs): ["include_prs"]
    case .model(_, .commits): ["limit", "cursor"]
    case .model(_, .versions): ["cursor"]
    case .model(_, .paths): ["expand"]
    case .model(_, .preupload), .model(_, .commit), .model(_, .xetToken): ["create_pr"]
    case .model(_, .file), .model(_, .blob), .model(_, .page), .model(_, .discussions), .largeFile, .xorb, .shard,
      .unknown:
      nil
    default: []
    }
  }
}
