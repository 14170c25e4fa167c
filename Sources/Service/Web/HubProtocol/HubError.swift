package import Definitions

/// Why a request of a hub's client fails. Clients choose their exception by the code, and not by the status.
package struct HubError: Error, Equatable {
  package let status: Int
  package let text: String
  package let code: String?
  /// The version that lacks a file. Clients remember that for ever.
  package let version: GitID?
  /// How long the client should wait before it asks again.
  package private(set) var waitSeconds: UInt64?
  /// What a person must hear, whatever the request was.
  private(set) var ownWarning: String?

  package init(_ status: Int, _ text: String, code: String? = nil, version: GitID? = nil) {
    (self.status, self.text, self.code, self.version) = (status, text, code, version)
  }

  /// The same error, with a text that clients print.
  package func warning(_ text: String) -> Self {
    var error = self
    error.ownWarning = text
    return error
  }

  package static func bad(_ text: String) -> Self { Self(400, text) }
  package static func tooLarge(_ text: String) -> Self { Self(413, text) }
  package static func noModel(_ name: String) -> Self {
    let (id, noun) = (HubName.id(of: name), HubName.noun(for: name))
    let hint =
      id.contains("/")
      ? ""
      : "; a \(noun) that was uploaded without an owner is named OWNER/\(id), where "
        + "OWNER is the first word of the uploading token's name"
    return Self(404, "the registry has no \(noun) \(id)\(hint)", code: "RepoNotFound")
  }

  package static func limit(_ text: String, seconds: UInt64) -> Self {
    var error = Self(429, text)
    error.waitSeconds = seconds
    return error
  }

  /// For a parameter that would change what the client gets.
  package static func unsupported(_ parameter: String) -> Self {
    bad("this server does not support \(parameter.prefix(80))")
  }

  package var isAboutAbsentModel: Bool { code == "RepoNotFound" || code == "RevisionNotFound" }

  package static func noRevision(_ text: String) -> Self { Self(404, text, code: "RevisionNotFound") }

  /// Only the list of a signed version may be the reason for this.
  package static func noFile(_ path: String, in version: GitID?) -> Self {
    Self(404, "the requested version has no file or folder \(path)", code: "EntryNotFound", version: version)
  }
}
