package import ByteCoding
package import Hypercore

/// A view was named by a key that it had before its indexers changed.
package struct ReplacedView: Error {
  /// Beside a copy of a view: the key that a peer named as its successor.
  package static let successorKey = "hypertools/successor"

  package let key: Fixed32
  package let successor: Fixed32
  /// The peer that says so; nil when the base in the store does.
  package var teller: String?
  /// That of the old view, from whose signers a chain may lead to the present one.
  package var manifest: Manifest?

  package init(key: Fixed32, successor: Fixed32, teller: String? = nil, manifest: Manifest? = nil) {
    (self.key, self.successor, self.teller, self.manifest) = (key, successor, teller, manifest)
  }
}
