package import CompactEncoding

/// Eight bytes that sort as the value of a field does, so that most records can be judged without being decoded.
///
/// Numbers, dates and texts of up to seven bytes fit whole. Longer texts with the same first seven bytes share an
/// abbreviated key.
package enum AbbreviatedKey {
  /// The key of a value that cannot be abbreviated. Its record must be decoded.
  package static let unknown = UInt64.max
  private static let none: UInt64 = 0
  private static let longestText = 7

  /// A ``Criterion`` that is evaluated on abbreviated keys.
  package struct Test: Sendable {
    private let abbreviation: UInt64
    /// The results for a missing value, and for a key below, equal to and above that of the criterion.
    private let (ofNone, ofLower, ofSame, ofHigher): (Bool, Bool, Bool?, Bool)

    /// Fails if the value of the criterion cannot be abbreviated.
    package init?(_ criterion: Criterion) {
      let (abbreviation, isWhole) = AbbreviatedKey.of(criterion.value, in: criterion.field)
      guard abbreviation != unknown else { return nil }
      self.abbreviation = abbreviation
      let comparison = criterion.comparison
      func holds(_ order: Int) -> Bool {
        abbreviation == AbbreviatedKey.none ? comparison == .ne : comparison.holds(order)
      }
      (ofNone, ofLower, ofHigher) = (abbreviation == AbbreviatedKey.none && comparison == .eq, holds(-1), holds(1))
      ofSame = isWhole ? holds(0) : nil
    }

    /// Whether the criterion holds; nil when the record must be decoded to tell.
    @inline(__always)
    package func holds(for found: UInt64) -> Bool? {
      if found == unknown { return nil }
      return found == AbbreviatedKey.none
        ? ofNone : found < abbreviation ? ofLower : found == abbreviation ? ofSame : ofHigher
    }
  }

  /// The abbreviated keys of all fields of a record, in the byte order of this machine.
  package static func all(of record: Value, in collection: RecordCollection) -> [UInt8] {
    collection.fields.map { of($0.normal($0.value(in: record)), in: $0).abbreviation }.withUnsafeBytes { Array($0) }
  }

  private static func of(_ value: Value, in field: RecordCollection.Field) -> (abbreviation: UInt64, isWhole: Bool) {
    func text(_ bytes: some Collection<UInt8>) -> (UInt64, Bool) {
      let start = bytes.prefix(longestText).enumerated().reduce(0) { $0 | UInt64($1.element) << (56 - 8 * $1.offset) }
      return (start | UInt64(min(bytes.count, longestText + 1) + 1), bytes.count <= longestText)
    }
    if value.isAbsent { return (none, true) }
    // A JSON field mixes numbers and texts, whose abbreviated keys have no common order.
    if field.takesAnyJSON { return (unknown, false) }
    switch value {
    case .string(let string): return text(string.utf8)
    case .bytes(let bytes): return text(bytes)
    case .bool(let flag): return (flag ? 2 : 1, true)
    default:
      guard let number = value.magnitude, !number.isNaN else { return (unknown, false) }
      return (number < 0 ? ~number.bitPattern : number.bitPattern | 1 << 63, true)
    }
  }
}
