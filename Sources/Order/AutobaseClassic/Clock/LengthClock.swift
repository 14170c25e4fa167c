public import ByteCoding

/// The number of entries in each input. Inputs without entries are not in the clock.
///
/// ``CausalClock`` holds the same information as sequence numbers.
public struct LengthClock: Hashable, Sendable {
  var table: ClockTable

  init(table: ClockTable) { self.table = table }

  public init() { table = ClockTable() }

  /// Makes a clock from its elements, in any order. If a key is repeated, the last one counts.
  public init(_ entries: some Sequence<(key: Fixed32, length: UInt64)>) { table = ClockTable(entries) }

  /// Converts sequence numbers to lengths.
  public init(_ clock: CausalClock) { table = clock.table }

  /// The length of an input; 0 when it has no entries or is unknown.
  public subscript(_ key: Fixed32) -> UInt64 {
    get { table[key] }
    set { table[key] = newValue }
  }

  /// The elements, in the byte order of their keys.
  public var entries: [(key: Fixed32, length: UInt64)] { table.entries }

  /// The number of entries in all inputs: the sum of all lengths.
  public var operations: UInt64 { table.total }

  /// Whether no input has entries.
  public var isEmpty: Bool { table.isEmpty }
}

extension LengthClock: CustomStringConvertible {
  /// The first digits of each key, with its length.
  public var description: String {
    "[" + entries.map { "\($0.key.description.prefix(8)):\($0.length)" }.joined(separator: " ") + "]"
  }
}

extension LengthClock: ExpressibleByDictionaryLiteral {
  /// Makes a clock from keys and their lengths.
  public init(dictionaryLiteral entries: (Fixed32, UInt64)...) { self.init(entries.map { (key: $0.0, length: $0.1) }) }
}
