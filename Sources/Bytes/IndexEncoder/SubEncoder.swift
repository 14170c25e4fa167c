/// Adds a byte prefix to the keys of another encoding, so that several key spaces share one tree.
public struct SubEncoder: Sendable, Hashable {
  /// The bytes before every key: a name and a `00` for each level. Empty without a name.
  public let prefix: [UInt8]

  /// Creates an encoder below `parent`. A nil name gives an empty prefix; an empty name adds only its `00`.
  public init(_ name: String?, parent: SubEncoder? = nil) {
    self.init(bytes: name.map { Array($0.utf8) }, parent: parent)
  }

  /// Creates an encoder below `parent` whose name is any bytes.
  public init(bytes name: [UInt8]?, parent: SubEncoder? = nil) {
    prefix = name.map { (parent?.prefix ?? []) + $0 + [0] } ?? []
  }

  /// Creates an encoder below this one.
  public func sub(_ name: String) -> SubEncoder { SubEncoder(name, parent: self) }

  /// Adds the prefix to a key.
  public func encode(_ key: [UInt8]) -> [UInt8] { prefix + key }

  /// Removes the prefix from a key, without checking it.
  public func decode(_ key: [UInt8]) -> [UInt8] { Array(key.dropFirst(prefix.count)) }

  /// Adds the prefix to a range of keys. The result contains only keys with the prefix.
  public func encode(_ range: KeyRange) -> KeyRange {
    var result = KeyRange()
    if let gt = range.gt {
      result.gt = encode(gt)
    } else if let gte = range.gte {
      result.gte = encode(gte)
    } else if !prefix.isEmpty {
      result.gte = prefix
    }
    if let lt = range.lt {
      result.lt = encode(lt)
    } else if let lte = range.lte {
      result.lte = encode(lte)
    } else if !prefix.isEmpty {
      result.lt = prefix.dropLast() + [1]
    }
    return result
  }
}
