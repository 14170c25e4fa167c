/// A range of texts: `"a"..<"b"`, `"a"..."b"`, `"a"...`, `..<"b"` or `..."b"`. Texts are compared by their UTF-8 bytes.
public protocol TextRange {
  /// The range of the texts' bytes.
  var keys: KeyRange { get }
}

extension Range: TextRange where Bound == String {
  public var keys: KeyRange { KeyRange(gte: Array(lowerBound.utf8), lt: Array(upperBound.utf8)) }
}

extension ClosedRange: TextRange where Bound == String {
  public var keys: KeyRange { KeyRange(gte: Array(lowerBound.utf8), lte: Array(upperBound.utf8)) }
}

extension PartialRangeFrom: TextRange where Bound == String {
  public var keys: KeyRange { KeyRange(gte: Array(lowerBound.utf8)) }
}

extension PartialRangeUpTo: TextRange where Bound == String {
  public var keys: KeyRange { KeyRange(lt: Array(upperBound.utf8)) }
}

extension PartialRangeThrough: TextRange where Bound == String {
  public var keys: KeyRange { KeyRange(lte: Array(upperBound.utf8)) }
}
