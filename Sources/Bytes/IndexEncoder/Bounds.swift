/// Lower and upper bounds of a range. `gt` overrides `gte`, and `lt` overrides `lte`. Without a bound the range is open
/// on that side.
public struct Bounds<Bound> {
  /// Only values greater than this.
  public var gt: Bound?
  /// Only values greater than or equal to this. Ignored when `gt` is set.
  public var gte: Bound?
  /// Only values less than this.
  public var lt: Bound?
  /// Only values less than or equal to this. Ignored when `lt` is set.
  public var lte: Bound?

  /// Creates a range with the given bounds. Without any, it contains everything.
  @inlinable
  public init(gt: Bound? = nil, gte: Bound? = nil, lt: Bound? = nil, lte: Bound? = nil) {
    self.gt = gt
    self.gte = gte
    self.lt = lt
    self.lte = lte
  }

  /// The range of everything equal to `bound`. For a short tuple, that is every tuple that begins with it.
  @inlinable public static func exactly(_ bound: Bound) -> Self { Self(gte: bound, lte: bound) }

  /// Returns the range with every bound transformed.
  @inlinable
  public func map<T, E: Error>(_ transform: (Bound) throws(E) -> T) throws(E) -> Bounds<T> {
    var result = Bounds<T>()
    if let gt { result.gt = try transform(gt) }
    if let gte { result.gte = try transform(gte) }
    if let lt { result.lt = try transform(lt) }
    if let lte { result.lte = try transform(lte) }
    return result
  }
}

extension Bounds: Sendable where Bound: Sendable {}
extension Bounds: Equatable where Bound: Equatable {}
extension Bounds: Hashable where Bound: Hashable {}

/// A range of keys in byte order. A key sorts before the longer keys that begin with it.
public typealias KeyRange = Bounds<[UInt8]>
