package import CompactEncoding

/// Eight bytes that sort as the value of a field does, so that most records can be judged without being decoded.
///
/// Numbers, dates and texts of up to seven bytes fit whole. Longer texts that begin alike have the same sketch.
package enum AbbreviatedKey {
  /// Of a value that fits into none.
  package static let unknown = UInt64.max
  private static let none: UInt64 = 0
  private static let longestText = 7

  /// A ``Criterion`` for sketches.
  package struct Test: Sendable {
    private let abbreviation: UInt64
    /// What it says of no value, and of one that is lower, the same, or higher.
    private let (ofNone, ofLower, ofSame, ofHigher): (Bool, Bool, Bool?, Bool)

    /// Nil for one that no sketch can decide.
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

    /// Nil when only the record can tell.
    @inline(__always)
    package func holds(for found: UInt64) -> Bool? {
      if found == unknown { return nil }
      return found == AbbreviatedKey.none
        ? ofNone : found < abbreviation ? ofLower : found == abbreviation ? ofSame : ofHigher
    }
  }

  /// The sketches of all fields of a record, in the byte order of this machine.
  package static func all(of record: Value, in collection: RecordCollection) -> [UInt8] {
    collection.fields.map { of($0.normal($0.value(in: record)), in: $0).abbreviation }.withUnsafeBytes { Array($0) }
  }

  private static func of(_ value: Value, in field: RecordCollection.Field) -> (abbreviation: UInt64, isWhole: Bool) {
    func text(_ bytes: some Collection<UInt8>) -> (UInt64, Bool) {
      let start = bytes.prefix(longestText).enumerated().reduce(0) { $0 | UInt64($1.element) << (56 - 8 * $1.offset) }
      return (start | UInt64(min(bytes.count, longestText + 1) + 1), bytes.count <= longestText)
    }
    if value.isAbsent { return (none, true) }
    // Such a field has numbers beside texts.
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
