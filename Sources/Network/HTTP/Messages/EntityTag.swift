/// Decides about conditional requests (RFC 9110 §13.1).
///
/// Every tag of this server is a hash of the content. A proxy that compresses an answer marks its tag as weak, or adds the
/// name of the coding, but the content is the same. So tags are compared without these marks, for `If-Match` as well.
public enum EntityTag {
  /// Whether `If-None-Match` names the tag or `*`, so that a reader has the content already.
  public static func isKnown(_ tag: String, to fields: HTTPFields) -> Bool {
    fields["If-None-Match"].map { isNamed(tag, in: $0) } ?? false
  }

  /// Whether the value of `If-Match` or `If-None-Match` names a tag, or is `*`.
  public static func isNamed(_ tag: String, in value: String) -> Bool {
    HTTPFields.items(value).contains { $0 == "*" || bare($0) == bare(tag) }
  }

  /// A tag without its quotation marks, which a shell may have taken already, and without the marks of proxies.
  public static func bare(_ tag: String) -> String {
    var text = (tag.hasPrefix("W/") ? String(tag.dropFirst(2)) : tag).filter { $0 != "\"" }
    while let coding = HTTPFields.compressions.first(where: { text.hasSuffix("-" + $0) }) {
      text.removeLast(coding.count + 1)
    }
    return text
  }
}
