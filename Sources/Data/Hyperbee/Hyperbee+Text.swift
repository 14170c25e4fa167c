public import IndexEncoder

/// Keys and values that are texts.
extension Hyperbee {
  /// The value of `key`; nil when there is none.
  public func text(_ key: String) throws -> String? {
    try get(Array(key.utf8))?.value.map { String(decoding: $0, as: UTF8.self) }
  }

  /// Stores a text under a key.
  public func put(_ key: String, _ value: String) throws { try put(Array(key.utf8), Array(value.utf8)) }

  /// The entries of a range of texts, in the order of their bytes: `for entry in try bee.entries("a"..<"b")`. They are all
  /// in memory at once; ``range(_:reverse:limit:)`` reads one after the other.
  public func entries(_ range: some TextRange, reverse: Bool = false, limit: Int? = nil) throws -> [Entry] {
    try self.range(range, reverse: reverse, limit: limit).collect()
  }

  /// Iterates over the entries of a range of texts, in the order of their bytes.
  public func range(_ range: some TextRange, reverse: Bool = false, limit: Int? = nil) throws -> RangeIterator {
    try self.range(range.keys, reverse: reverse, limit: limit)
  }
}

extension Hyperbee.Entry {
  /// The key as text.
  public var keyText: String { String(decoding: key, as: UTF8.self) }
  /// The value as text; nil when there is none.
  public var valueText: String? { value.map { String(decoding: $0, as: UTF8.self) } }
}
