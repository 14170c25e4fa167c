import HubProtocol

/// Why the upstream does not give something. Each text goes on after its address, except that of ``unsupported(_:)``.
package enum UpstreamFailure: Error, Equatable {
  case noModel(String), noRevision(String), gated(String)
  /// It may pass.
  case unavailable(String)
  /// A rate limit or an overload, which ends after this time.
  case limited(seconds: UInt64)
  /// The operator must change the token, the proxy or the trusted certificates.
  case misconfigured(String)
  /// It has answered, but nothing of that can be used.
  case wrong(String)
  /// It has answered correctly, with a kind of repository or file that cannot be mirrored.
  case unsupported(String)

  package var isTemporary: Bool {
    switch self {
    case .unavailable, .limited: true
    default: false
    }
  }

  /// Whether it says nothing about the model or file that was asked for.
  package var isOutage: Bool { if case .misconfigured = self { true } else { isTemporary } }

  package func text(of hub: WebAddress) -> String {
    switch self {
    case .limited(let seconds): "the upstream \(hub) is limiting the rate of requests, and asks to wait \(seconds) s"
    case .unsupported(let text): text
    case .noModel(let text), .noRevision(let text), .gated(let text), .unavailable(let text), .misconfigured(let text),
      .wrong(let text):
      "the upstream \(hub) \(text)"
    }
  }
}

extension Curl {
  /// Puts the blame on the host to which the hub has redirected.
  private func subject(_ address: WebAddress) -> String {
    address.origin == hub.origin ? "" : "redirects or links to \(address.origin), which "
  }

  private func refusal(byProxy status: Int, at address: WebAddress) -> UpstreamFailure {
    let remedy =
      status == 407 ? "put the proxy's user name and password in that variable" : "allow \(address.host) at the proxy"
    return .misconfigured(
      subject(address) + "is blocked by the proxy in \(address.proxyVariable ?? "use") (\(status)); \(remedy)")
  }

  func failure(_ error: LibCurl.Failure, at address: WebAddress, hasAnswered: Bool) -> UpstreamFailure {
    let (subject, cause) = (subject(address), "curl: (\(error.code)) \(error.text)")
    let way = address.proxyVariable.map { " through the proxy in \($0)" } ?? ""
    return switch error.code {
    case _ where (300..<500).contains(error.proxyStatus) && ![408, 429].contains(error.proxyStatus):
      refusal(byProxy: error.proxyStatus, at: address)
    // Curl's text would quote the password.
    case _ where error.text.hasPrefix("Unsupported proxy") || error.text.contains("@") && !way.isEmpty:
      .misconfigured(
        subject
          + "cannot be reached, because \(address.proxyVariable ?? "the proxy") is not a valid "
          + "address; if the address contains a password, percent-encode the password"
      )
    case 77:
      .misconfigured(
        subject
          + "has a certificate that cannot be checked, because the file named by CURL_CA_BUNDLE is unusable: \(cause)")
    case 60:
      .misconfigured(
        subject
          + "has a certificate that is not trusted here; set CURL_CA_BUNDLE to a file of trusted authorities: \(cause)")
    default:
      .unavailable(
        subject + (hasAnswered ? "stopped in the middle of its answer" : "does not answer") + "\(way): \(cause)")
    }
  }

  /// For a request about a model as a whole.
  func failure(_ head: Head, revision: String, of name: String) -> UpstreamFailure {
    let id = HubName.id(of: name)
    let hint = head.status == 401 && hasToken ? "; the token in --upstream-token may have expired" : ""
    return switch (head.status, head["x-error-code"]) {
    case (404, "RevisionNotFound"): .noRevision("has no revision \(revision) of \(id)")
    // Without a valid token, the public hub does not tell a missing model from a private one.
    case (401, nil) where !head.isAboutToken, (401, "RepoNotFound") where !head.isAboutToken, (404, _):
      .noModel("has no \(HubName.noun(for: name)) \(id), or keeps it private" + hint)
    default: failure(head, about: "the list of files", of: name)
    }
  }

  func failure(_ head: Head, about thing: String, of name: String) -> UpstreamFailure {
    let (id, subject) = (HubName.id(of: name), subject(head.address))
    let words = head["x-error-message"].map { ": " + $0.prefix(200).filter { (" "..."~").contains($0) } } ?? ""
    let way = head.address.proxyVariable.map { "; the proxy in \($0) may be blocking the request" } ?? ""
    return switch head.status {
    case _ where head["x-error-code"] == "GatedRepo":
      .gated(
        "serves \(id) only to users who have accepted its licence; pass "
          + "the token of such a user with --upstream-token")
    case 401 where subject.isEmpty, 403 where subject.isEmpty && head.isAboutToken:
      .misconfigured((hasToken ? "does not accept the" : "needs a") + " token in --upstream-token" + words)
    case 407: refusal(byProxy: head.status, at: head.address)
    case 429:
      head.waitSeconds.map { .limited(seconds: $0) } ?? .unavailable(subject + "is limiting the rate of requests (429)")
    // A node of ours asks for one second with every 503. A 503 may concern only one file, so it is soon checked again.
    case 503 where head.waitSeconds ?? 0 > 1: .limited(seconds: min(head.waitSeconds ?? 0, 30))
    case 408, 500...:
      .unavailable(
        subject + "fails with the HTTP status \(head.status)"
          + (head.waitSeconds.map { ", and asks to wait \($0) s" } ?? "")
      )
    default:
      .wrong(
        subject + "answered with the HTTP status \(head.status) when asked for \(thing) of \(id)"
          + (head.status == 403 && words.isEmpty ? way : words))
    }
  }
}

extension Curl.Head {
  fileprivate var isAboutToken: Bool {
    let words = self["x-error-message"]?.lowercased().split { !$0.isLetter } ?? []
    return words.contains { ["credentials", "token", "expired"].contains($0) }
  }

  /// The time that `RateLimit: "api";r=0;t=55` or `Retry-After` names. After an hour, it is worth asking again.
  fileprivate var waitSeconds: UInt64? {
    let quotas = fields.filter { $0.name == "ratelimit" }.flatMap { $0.value.split(separator: ",") }
    let spent = quotas.map { $0.filter { $0 != " " }.split(separator: ";") }.filter { $0.contains("r=0") }
    let times = spent.joined().compactMap { $0.hasPrefix("t=") ? UInt64($0.dropFirst(2)) : nil }
    return (times.max() ?? self["retry-after"].flatMap { UInt64($0) }).map { min(max($0, 1), 3_600) }
  }
}
