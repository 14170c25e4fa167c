/// Finds the puts of a load that would replace a different row of the same load.
struct RepeatedKeys {
  /// By the hash of a key.
  private var rows: [Int: (hash: Int, line: UInt64)] = [:]

  /// - Returns: the line of an earlier put that has the same key, and other values.
  mutating func add(_ request: CallRequest, key: [UInt8]) -> UInt64? {
    let (keyHash, hash) = (Self.hash(key), Self.hash(request.body))
    guard let earlier = rows[keyHash] else {
      rows[keyHash] = (hash, request.line)
      return nil
    }
    return earlier.hash == hash ? nil : earlier.line
  }

  private static func hash(_ bytes: [UInt8]) -> Int {
    var hasher = Hasher()
    bytes.withUnsafeBytes { hasher.combine(bytes: $0) }
    return hasher.finalize()
  }
}
