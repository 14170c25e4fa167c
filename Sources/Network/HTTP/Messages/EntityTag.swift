/// Decides about conditional requests (RFC 9110 §13.1). Tags are compared with their quotation marks.
public enum EntityTag {
  /// Whether `If-None-Match` names the tag or `*`, so that a reader has the content already.
  public static func isKnown(_ tag: String, to fields: HTTPFields) -> Bool {
    guard let names = list(fields["If-None-Match"]) else { return false }
    return names.contains { $0 == "*" || strong($0) == tag }
  }

  /// The tags in the value of a field; nil without the field.
  public static func list(_ value: String?) -> [String]? {
    value?.split(separator: ",").map { part in
      String(part.drop { $0 == " " || $0 == "\t" }.reversed().drop { $0 == " " || $0 == "\t" }.reversed())
    }
  }

  /// Programs between server and reader that compress the content mark the tag as weak.
  private static func strong(_ tag: String) -> String { tag.hasPrefix("W/") ? String(tag.dropFirst(2)) : tag }
}
