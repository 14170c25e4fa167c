extension HubError {
  /// The text of the header `X-HF-Warning` for this refusal; nil if no person has to act.
  ///
  /// Clients print that header, but drop the message of a 401 or 404. And when a download is refused, they silently go
  /// on with the version in their cache. Answers that clients provoke in their normal work get no warning.
  ///
  /// - Parameters:
  ///   - route: what the request asks for.
  ///   - namesRevision: whether the path has a revision. Without one, clients only ask whether a model exists.
  ///   - token: the state of the request's token.
  package func warning(for route: HubRoute, namesRevision: Bool, token: TokenState) -> String? {
    if status == 401 {
      return switch token {
      case .lapsed(let reason): reason
      case .staleAddress:
        "this presigned URL has expired, or is invalid because another node "
          + "issued it or this node has restarted; try again"
      case .unknown:
        "this server does not know the token, which may be mistyped or revoked" + Self.cacheRemark(for: route)
      case .missing: "this server requires a token; set HF_TOKEN for the client" + Self.cacheRemark(for: route)
      }
    }
    if let ownWarning { return ownWarning }
    guard route.isDownload else { return nil }
    switch (status, code) {
    case (404, "RepoNotFound"): return namesRevision ? text + Self.cacheRemark(for: route) : nil
    // Clients raise an error for a missing revision or file, and say themselves that they wait for a rate limit.
    case (404, _), (412, _), (429, _): return nil
    default: return text + Self.cacheRemark(for: route)
    }
  }

  /// Why the server has not accepted the token of a request.
  package enum TokenState {
    case missing
    /// A revoked token is unknown, too, so that the answer does not tell whether a token was ever valid.
    case unknown
    /// The token has expired or is suspended.
    case lapsed(reason: String)
    /// The request has a presigned address instead of a token.
    case staleAddress
  }

  private static func cacheRemark(for route: HubRoute) -> String {
    route.isDownload ? "; a client that has cached the model may keep using an old version" : ""
  }
}

extension HubRoute {
  /// Whether clients make this request to download a model, and fall back to their cache if the request fails.
  fileprivate var isDownload: Bool {
    switch self {
    case .model(_, .information), .model(_, .tree), .model(_, .file): true
    default: false
    }
  }
}
