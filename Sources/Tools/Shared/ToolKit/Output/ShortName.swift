/// The form in which a list shows a long name, so that the name leaves room for the rest of its line.
///
/// The name loses its middle, because the names of a cluster's nodes often differ only at their ends.
package enum ShortName {
  /// The most columns that a name takes in a list.
  private static let width = 18
  private static let endWidth = 8

  package static func of(_ name: String) -> String {
    guard BriefText.width(name) > width else { return name }
    var end = name.suffix(endWidth)
    while BriefText.width(end) > endWidth { end.removeFirst() }
    return BriefText.cut(name, to: width - endWidth) + end
  }

  /// Shortens some names. Names that would become equal stay whole.
  package static func of<Key>(_ names: [Key: String]) -> [Key: String] {
    let namesakes = Dictionary(grouping: names.values) { of($0) }
    return names.mapValues { namesakes[of($0)]?.count == 1 ? of($0) : $0 }
  }
}
