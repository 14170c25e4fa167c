package import ArgumentParser
package import HypercoreCrypto
import Synchronization
package import ToolKit

/// `--identity`: the key by which nodes know the user, in all connections that a command makes.
package struct Identity: ParsableArguments {
  @Option(
    name: .customLong("identity"),
    help: ArgumentHelp(
      "Authenticate with this identity file (default: $HYPERTOOLS_IDENTITY).", valueName: "file"),
    completion: .file())
  package var file: String?

  /// The permissions of `registry-admin grant`, of which each includes the earlier ones.
  package enum Right: String, CaseIterable, Comparable, Sendable, ExpressibleByArgument {
    case read, write, admin

    package static func < (a: Right, b: Right) -> Bool { allCases.prefix { $0 != b }.contains(a) }
  }

  private static let state = Mutex<(file: String?, keyPair: KeyPair?)>((nil, nil))
  private static let need = Mutex(Right.read)

  /// Declares what the command will need. Most commands read first, and a private node already refuses that read.
  package static func willNeed(_ right: Right) { need.withLock { $0 = right } }

  /// How a refused caller gets in.
  package static func hint(for right: Right) -> String {
    "create a caller key with `rpc-call --make-identity FILE`, allow it with \(granting(right)), "
      + "and pass --identity FILE"
  }

  /// The command that gives a key what a refused call and the rest of its command need. A reader is not advised to get more.
  package static func granting(_ right: Right) -> String {
    switch max(right, need.withLock { $0 }) {
    case .read: "`registry-admin grant NAME --right read --key KEY`"
    case .write: "`registry-admin grant NAME --right write --key KEY`"
    case .admin: "`registry-admin grant NAME --right admin --key KEY`"
    }
  }

  package init() {}

  package func validate() throws { if let file { Self.state.withLock { $0.file = file } } }

  /// The file of the command line, or else of the settings.
  package static func path() throws(ToolError) -> String? {
    if let file = state.withLock(\.file) { return file }
    return try Settings().value(.identity)
  }

  /// Nil when the user has named none.
  package static func keyPair() throws(ToolError) -> KeyPair? {
    if let known = state.withLock(\.keyPair) { return known }
    guard let path = try path() else { return nil }
    let keyPair = try KeyFile.read(path)
    state.withLock { $0.keyPair = keyPair }
    return keyPair
  }
}

extension ToolError {
  /// - Parameter text: the node's refusal, which may give a reason after a colon.
  package static func notAuthorized(
    _ caller: KeyPair, toWrite writes: Bool, at place: String, _ text: String
  ) -> ToolError {
    let (key, reason) = (KeyIdentifier.encode(caller.publicKey), text.drop { $0 != ":" })
    return ToolError(
      .refused,
      reason.isEmpty
        ? "\(place) does not allow the caller key \(key) to write" : "\(place) refuses the caller key \(key)\(reason)",
      hint: Identity.hint(for: writes || reason.isEmpty ? .write : .read))
  }
}
