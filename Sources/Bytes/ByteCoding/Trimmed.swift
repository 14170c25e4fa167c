extension BidirectionalCollection {
  /// The collection without the blank elements at both of its ends.
  @inlinable
  package func trimmed(of isBlank: (Element) -> Bool) -> SubSequence {
    var rest = drop(while: isBlank)
    while let last = rest.last, isBlank(last) { rest.removeLast() }
    return rest
  }
}

extension StringProtocol {
  /// The text without leading and trailing white space.
  package var trimmed: SubSequence { trimmed(of: \.isWhitespace) }
}
