public import ArgumentParser

/// A range of blocks on the command line: `3..7` excludes block 7; `3..`, `..7` and `..` are open; `3` is one block.
/// Negative numbers count from the end of the log: `-10..` is the last ten blocks, `-1` the last one.
public struct BlockRange: ExpressibleByArgument, Hashable, Sendable {
  enum Bound: Hashable, Sendable {
    case fromStart(UInt64)
    case fromEnd(UInt64)

    init?(_ text: Substring) {
      if text.first == "-" {
        guard let value = UInt64(text.dropFirst()), text.utf8.dropFirst().first != UInt8(ascii: "+") else { return nil }
        self = .fromEnd(value)
      } else {
        guard text.first?.isNumber == true, let value = UInt64(text) else { return nil }
        self = .fromStart(value)
      }
    }

    var description: String {
      switch self {
      case .fromStart(let value): "\(value)"
      case .fromEnd(let value): "-\(value)"
      }
    }

    func resolve(_ length: UInt64) -> UInt64 {
      switch self {
      case .fromStart(let value): min(value, length)
      case .fromEnd(let value): length - min(value, length)
      }
    }
  }

  let lower: Bound?
  let upper: Bound?
  /// Whether the range names a single block, which must then exist.
  public let isSingle: Bool

  public static let all = BlockRange(lower: nil, upper: nil, isSingle: false)

  /// The last `count` blocks, and what follows them.
  public init(last count: UInt64) { self.init(lower: .fromEnd(count), upper: nil, isSingle: false) }

  private init(lower: Bound?, upper: Bound?, isSingle: Bool) {
    self.lower = lower
    self.upper = upper
    self.isSingle = isSingle
  }

  /// Parses a range; nil when the text is not a range.
  public init?(argument: String) {
    let text = Substring(argument)
    guard let dots = argument.utf8Range(of: "..") else {
      guard let bound = Bound(text) else { return nil }
      self.init(lower: bound, upper: nil, isSingle: true)
      return
    }
    let (left, right) = (text[..<dots.lowerBound], text[dots.upperBound...])
    let (lower, upper) = (Bound(left), Bound(right))
    guard left.isEmpty || lower != nil, right.isEmpty || upper != nil else { return nil }
    self.init(lower: lower, upper: upper, isSingle: false)
  }

  /// The range as the user types it.
  public var defaultValueDescription: String {
    (lower?.description ?? "") + (isSingle ? "" : "..") + (upper?.description ?? "")
  }

  /// Whether the range grows with the log.
  public var isOpen: Bool { upper == nil && !isSingle }

  /// The blocks of the range in a log of this length, clamped to the log; nil for a single block that does not exist.
  public func resolve(length: UInt64) -> Range<UInt64>? {
    if isSingle {
      switch lower {
      case .fromStart(let value): return value < length ? value..<value + 1 : nil
      case .fromEnd(let value): return value > 0 && value <= length ? length - value..<length - value + 1 : nil
      case nil: return nil
      }
    }
    let start = lower?.resolve(length) ?? 0
    let end = upper?.resolve(length) ?? length
    return start..<max(start, end)
  }
}

extension String {
  fileprivate func utf8Range(of dots: String) -> Range<String.Index>? {
    guard let start = indices.first(where: { self[$0...].hasPrefix(dots) }) else { return nil }
    return start..<index(start, offsetBy: dots.count)
  }
}
