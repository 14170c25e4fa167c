package import ByteCoding
import HypercoreCrypto

/// The first characters of a key, in z-base-32 or hex, as a terminal shows them and a person types them again.
package struct ShortKey: Sendable {
  private let prefix: String

  /// Nil for a text that is shorter than the form that the tools print. A shorter text could be a misspelt name.
  package init?(_ text: String) {
    guard text.utf8.count >= BriefText.shortKeyLength else { return nil }
    prefix = text.lowercased()
  }

  /// The only key that begins with these characters; nil when there is none.
  ///
  /// - Parameter plural: what the keys belong to, such as `logs`.
  /// - Throws: a usage error when several keys begin with these characters.
  package func key(among keys: some Sequence<Fixed32>, of plural: String) throws(ToolError) -> Fixed32? {
    let found = Set(keys).filter { KeyIdentifier.encode($0).hasPrefix(prefix) || $0.description.hasPrefix(prefix) }
    guard found.count > 1 else { return found.first }
    throw ToolError(
      .usage, "\(found.count) \(plural) have keys that begin with \(prefix)",
      hint: "give the whole key: " + found.sorted().map(KeyIdentifier.encode).joined(separator: ", "))
  }
}
