internal import Glibc

/// # ExactText
///
/// Text that is equal only when its bytes are.
///
/// Two `String`s are equal when they show the same letters: `é` as one code point equals `e` followed by a combining
/// accent. To logs, schemas and peers these are two names, and a user who stored both must get both back. So names,
/// keys and members from outside are compared with ``Swift/String/isExactly(_:)``, looked up as ``ExactText``, and
/// sorted by its `<`, which compares bytes as a database does.
public struct ExactText: Sendable, Hashable, Comparable {
  public let text: String

  @inlinable
  public init(_ text: String) { self.text = text }

  @inlinable
  public static func == (a: ExactText, b: ExactText) -> Bool { a.text.isExactly(b.text) }

  public static func < (a: ExactText, b: ExactText) -> Bool { a.text.utf8.lexicographicallyPrecedes(b.text.utf8) }

  /// Hashes the bytes too. Otherwise all texts that look the same would share one hash and slow a table down.
  public func hash(into hasher: inout Hasher) {
    let isDone: Void? = text.utf8.withContiguousStorageIfAvailable {
      hasher.combine(bytes: UnsafeRawBufferPointer($0))
    }
    if isDone == nil { for byte in text.utf8 { hasher.combine(byte) } }
    hasher.combine(0xff as UInt8)  // never occurs in UTF-8, so it separates two texts hashed one after the other
  }
}

extension String {
  /// Whether both texts have the same bytes.
  @inlinable
  public func isExactly(_ other: String) -> Bool {
    // The standard library's comparison is faster for texts that do not even look the same.
    self == other && hasBytes(of: other)
  }

  @usableFromInline
  func hasBytes(of other: String) -> Bool {
    let isSame = utf8.withContiguousStorageIfAvailable { a in
      other.utf8.withContiguousStorageIfAvailable { b in
        guard a.count == b.count, let first = a.baseAddress, let second = b.baseAddress else {
          return a.count == b.count
        }
        return memcmp(first, second, a.count) == 0
      }
    }
    return (isSame ?? nil) ?? utf8.elementsEqual(other.utf8)
  }
}

extension Sequence<String> {
  /// Whether the sequence contains a text with the same bytes.
  @inlinable
  public func containsExactly(_ text: String) -> Bool { contains { $0.isExactly(text) } }
}

extension Dictionary where Key == ExactText {
  @inlinable
  public subscript(_ text: String) -> Value? {
    get { self[ExactText(text)] }
    set { self[ExactText(text)] = newValue }
  }
}

extension Set<ExactText> {
  /// Creates a set from the texts of a sequence.
  @inlinable
  public init(exactly texts: some Sequence<String>) { self.init(texts.lazy.map { ExactText($0) }) }

  @inlinable
  public func contains(_ text: String) -> Bool { contains(ExactText(text)) }
}
