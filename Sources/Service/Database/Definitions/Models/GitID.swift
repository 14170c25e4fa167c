import ByteCoding

/// The id of a commit or a file as a hub shows it to clients: 40 hex digits, or 64 in a repository that uses SHA-256.
package struct GitID: Sendable, Hashable, CustomStringConvertible {
  package let bytes: [UInt8]
  /// The first 40 digits. The view stores a mirrored commit under them, since the ids of versions have that length.
  package let key: VersionID

  package init(_ id: VersionID) {
    bytes = id.bytes
    key = id
  }

  package init?(text: some StringProtocol) {
    guard [40, 64].contains(text.utf8.count), let bytes = Hex.decode(String(text)),
      let key = VersionID(bytes.prefix(VersionID.byteCount))
    else { return nil }
    self.bytes = bytes
    self.key = key
  }

  package var description: String { Hex.encode(bytes) }
  package var isLong: Bool { bytes.count > VersionID.byteCount }

  /// Whether some digits, in either case, are this id or its beginning.
  package func begins(with digits: String) -> Bool { description.hasPrefix(digits.lowercased()) }
}
