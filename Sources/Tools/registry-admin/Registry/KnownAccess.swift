import JSON
import RegistryNode
import ToolKit

/// What a node knows about who may read its database, in the words of the commands that report it.
struct KnownAccess {
  /// Nil while the node does not know the setting.
  private let privacy: Privacy?

  init(_ node: RegistryNode) throws { privacy = try node.knownPrivacy() }

  static let unchosenProblem =
    "nobody has chosen whether this database is private, so anyone who reaches a node's --listen address can read it"

  static var unchosenRemedy: String {
    "\(here: "registry-admin privacy private") closes the database; "
      + "\(here: "registry-admin privacy public") lets everybody read it, over HTTP too"
  }

  var isUnchosen: Bool { privacy?.isUnchosen == true }

  var isPrivate: Bool { privacy?.isPrivate == true }
  var isPublic: Bool { privacy?.isPrivate == false }
  /// Nil while the node does not know the setting.
  var word: String? { privacy.map { $0.isPrivate ? "private" : "public" } }

  var text: String {
    guard let privacy else { return "closed until the node has heard from a member" }
    if privacy.isPrivate { return "private (only members and callers with a permission)" }
    return privacy.isUnchosen ? "public (nobody has chosen yet)" : "public (everybody can read)"
  }

  /// Who may read, for `status`.
  var readers: String {
    guard let privacy else { return "only permitted keys and tokens, until the node has heard from a member" }
    return privacy.isPrivate ? "only members, and permitted keys and tokens (private)" : "anyone who can reach a node"
  }

  /// The value of the JSON member `private`.
  var json: JSON { privacy.map { .bool($0.isPrivate) } ?? .null }

  func warnIfUnchosen() {
    guard isUnchosen else { return }
    Messages.warning(Self.unchosenProblem)
    Messages.hint(Self.unchosenRemedy)
  }

  /// A service passes `--public` at each start, so the option must neither fail nor undo a later choice.
  func warnOfIgnoredPublic() {
    guard isPrivate else { return }
    Messages.warning("--public is ignored, because the database already exists and is private")
    Messages.hint("\(here: "registry-admin privacy public") makes the database public")
  }
}
