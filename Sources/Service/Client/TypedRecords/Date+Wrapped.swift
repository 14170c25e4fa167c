import FoundationEssentials

extension Date {
  /// The date inside a value that has let it code itself, as property wrappers do. A coder then sees only a number: the seconds
  /// since 2001.
  init?(within value: Any, encodedAs number: Double, depth: Int = 4) {
    if let date = value as? Date, date.timeIntervalSinceReferenceDate == number {
      self = date
      return
    }
    guard depth > 0 else { return nil }
    let inner = Mirror(reflecting: value).children.lazy.compactMap {
      Date(within: $0.value, encodedAs: number, depth: depth - 1)
    }
    guard let date = inner.first else { return nil }
    self = date
  }
}
