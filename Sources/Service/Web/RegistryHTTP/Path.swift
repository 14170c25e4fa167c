import HTTP

/// The segments of a path as they were sent, so that a slash differs from `%2F`.
struct Path {
  let first: String
  /// Empty also when only a slash follows.
  let rest: [String]

  /// Nil unless the text begins with a slash.
  init?(_ text: String) {
    let segments = text.utf8.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false).map {
      String(decoding: $0, as: UTF8.self)
    }
    guard segments.count > 1, segments[0].isEmpty else { return nil }
    first = segments[1]
    rest = segments[2...] == [""] ? [] : Array(segments[2...])
  }

  /// The text that segments stand for, with the slashes between them.
  func text(of segments: some Sequence<String>) throws(RequestTarget.Failure) -> String {
    try RequestTarget.decode(segments.joined(separator: "/").utf8)
  }
}
