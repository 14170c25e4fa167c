/// A batch of elements, and the error that ended it, if any.
///
/// The elements before an error are handed on first, and only then is the error thrown. So a caller can read many
/// elements in one transaction and write them outside of it, with the same result as one by one.
public struct Portion<Element> {
  public private(set) var elements: [Element] = []
  public let failure: (any Error)?

  /// Reads up to `limit` elements; stops early when `next` returns nil or throws.
  public init(limit: Int, _ next: () throws -> Element?) {
    do {
      while elements.count < limit, let element = try next() { elements.append(element) }
      failure = nil
    } catch {
      failure = error
    }
  }

  /// The same, but also stops as soon as the elements have `byteLimit` bytes together.
  package init(limit: Int, byteLimit: Int, byteCount: (Element) -> Int, _ next: () throws -> Element?) {
    var total = 0
    self.init(limit: limit) {
      guard total < byteLimit, let element = try next() else { return nil }
      total += byteCount(element)
      return element
    }
  }

  public var isEnd: Bool { elements.isEmpty && failure == nil }

  /// Calls `body` for each element.
  ///
  /// - Throws: the errors of `body`, then the error that ended the batch.
  public func forEach(_ body: (Element) throws -> Void) throws {
    for element in elements { try body(element) }
    if let failure { throw failure }
  }
}
