/// The bytes of a ``Link``, as the key of a set or a dictionary.
///
/// An array hashes its elements one by one. For the chain of an old cluster, that takes longer than the rest of a ``Survey``.
package struct LinkBytes: Hashable {
  private let bytes: [UInt8]

  package init(_ bytes: [UInt8]) { self.bytes = bytes }

  package func hash(into hasher: inout Hasher) { bytes.withUnsafeBytes { hasher.combine(bytes: $0) } }
}
