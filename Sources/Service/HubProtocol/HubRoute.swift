/// What a request of a hub's client asks for (docs/formats/hub.md).
package enum HubRoute: Equatable, Sendable {
  package enum Action: Equatable, Sendable {
    case information(revision: String)
    case tree(revision: String, folder: String)
    case paths(revision: String)
    case refs
    case commits(revision: String)
    case versions
    case card(revision: String)
    case file(revision: String, path: String)
    case link(revision: String, path: String)
    case manifest(choice: String)
    case blob(digest: String)
    case discussions
    /// One of the addresses that clients print for people.
    case page
    case checkRight(writes: Bool)
    case preupload(branch: String)
    case offerFiles
    case xetToken
    case commit(branch: String)
    case makeTag(revision: String)
    case makeBranch(String)
    case deleteRef(String, isTag: Bool)
  }

  case model(String, Action)
  case models, whoAmI, checkCard, create, delete, move
  case largeFile(hash: String)
  case xorb(session: String, name: String)
  case shard(session: String)
  /// A path of the protocol that this server does without.
  case unknown

  /// The first segments of the node's own paths. No model can have them as its owner.
  package static let reserved: Set = ["api", "v2", "entries", "entry", "drives", "calls", "outcome"]

  /// Names have one or two segments, so a path can have two meanings. The one with the longer name comes first.
  ///
  /// - Parameters:
  ///   - path: decoded segments.
  ///   - isVisit: whether a browser asks.
  /// - Returns: none for a path that is not the hub's.
  package static func meanings(_ method: String, _ path: [String], isVisit: Bool = false) -> [HubRoute] {
    let method = method == "HEAD" ? "GET" : method
    func models(_ path: ArraySlice<String>, _ action: ([String]) -> Action?) -> [HubRoute] {
      [2, 1].filter { $0 <= path.count }.compactMap { count in
        action(Array(path.dropFirst(count))).map { .model(path.prefix(count).joined(separator: "/"), $0) }
      }
    }
    var found: [HubRoute]
    switch path.first {
    case "api" where path.count > 2 && path[1] == "models": found = models(path[2...]) { action(method, $0) }
    case "api": found = service(method, Array(path.dropFirst())).map { [$0] } ?? []
    case "v2":
      found = models(path[1...]) { rest in
        guard method == "GET", rest.count == 2 else { return nil }
        return rest[0] == "manifests" ? .manifest(choice: rest[1]) : rest[0] == "blobs" ? .blob(digest: rest[1]) : nil
      }
    case let first? where !reserved.contains(first) && !first.hasPrefix("@"):
      if method == "POST", path.suffix(4) == ["info", "lfs", "objects", "batch"] {
        let name = path.dropLast(4).joined(separator: "/")
        return name.hasSuffix(".git") ? [.model(String(name.dropLast(4)), .offerFiles)] : []
      }
      return models(path[...]) { rest in
        if method == "GET", rest.count > 1, ["commit", "tree", "blob"].contains(rest[0]) { return .page }
        if method == "GET", isVisit, rest.isEmpty, path.count == 2 { return .page }
        guard method == "GET", rest.count > 2, rest[0] == "resolve" else { return nil }
        return .file(revision: rest[1], path: rest[2...].joined(separator: "/"))
      }
    default: return []
    }
    if found.isEmpty { found = [.unknown] }
    return found
  }

  private static func service(_ method: String, _ path: [String]) -> HubRoute? {
    switch (method, path) {
    case ("GET", ["models"]): .models
    case ("GET", ["whoami-v2"]): .whoAmI
    case ("POST", ["validate-yaml"]): .checkCard
    case ("POST", ["repos", "create"]): .create
    case ("DELETE", ["repos", "delete"]): .delete
    case ("POST", ["repos", "move"]): .move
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
    case ("GET", "card", 2): .card(revision: word)
    case ("GET", "link", 3...): .link(revision: word, path: rest)
    case (_, "discussions", 1...): .discussions
    case ("GET", "auth-check", 1...2): .checkRight(writes: word == "write")
    case ("POST", "preupload", 2): .preupload(branch: word)
    case ("GET", "xet-write-token", 2): .xetToken
    case ("POST", "commit", 2): .commit(branch: word)
    case ("POST", "tag", 2): .makeTag(revision: word)
    case ("POST", "branch", 2): .makeBranch(word)
    case ("DELETE", "tag", 2), ("DELETE", "branch", 2): .deleteRef(word, isTag: path[0] == "tag")
    default: nil
    }
  }

  /// Whether it needs the right to write.
  package var writes: Bool {
    switch self {
    case .create, .delete, .move, .largeFile, .xorb, .shard: true
    case .model(_, .checkRight(let writes)): writes
    case .model(_, .preupload), .model(_, .offerFiles), .model(_, .xetToken), .model(_, .commit),
      .model(_, .makeTag), .model(_, .makeBranch), .model(_, .deleteRef):
      true
    default: false
    }
  }
}

/// The names that the clients take.
package enum HubName {
  /// Whether a text can be an owner, or the name after it.
  package static func isPart(_ text: String) -> Bool {
    let bytes = Array(text.utf8)
    return (1...96).contains(bytes.count) && bytes.allSatisfy { $0 < 128 }
      && text.allSatisfy { $0.isLetter || $0.isNumber || "_-.".contains($0) }
      && ![bytes[0], bytes[bytes.count - 1]].contains { "-.".utf8.contains($0) }
      && !zip(bytes, bytes.dropFirst()).contains { $0 == $1 && "-.".utf8.contains($0) } && !text.hasSuffix(".git")
  }

  package static func isValid(_ name: String) -> Bool {
    let parts = name.split(separator: "/", omittingEmptySubsequences: false).map(String.init)
    return parts.count <= 2 && parts.allSatisfy(isPart) && !HubRoute.reserved.contains(parts[0])
  }

  package static func check(new name: String) throws(HubError) {
    guard !isValid(name) || !name.contains("/") else { return }
    throw .bad(
      "a model is called OWNER/NAME, each with 1 to 96 letters, digits and single - _ . between them; the owner is none of "
        + HubRoute.reserved.sorted().joined(separator: ", "))
  }
}
