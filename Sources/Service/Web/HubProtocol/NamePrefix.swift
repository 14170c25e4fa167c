import ByteCoding

/// Finds the mistake in the prefix of a grant or of a retention rule. Both are compared with the bytes of stored names,
/// while people copy them from addresses, patterns and the ids of data sets.
package enum NamePrefix {
  /// What to tell of a prefix; nil if it fits a name, or looks like the beginning of a future one.
  ///
  /// - Parameter names: those that exist.
  package static func warning(of prefix: String, names: [String]) -> String? {
    guard !names.contains(where: { $0.utf8.starts(with: prefix.utf8) }) else { return nil }
    let start = "the prefix \(prefix) matches no model or data set; write "
    if prefix.contains(where: "{[(".contains) { return start + "each prefix separately, without brackets" }
    let rights = prefix.split(whereSeparator: ",;|".contains).map { spelling(of: String($0), names) }
    guard rights.count != 1 || !rights[0].isExactly(prefix) else { return nil }
    return start + (rights.isEmpty ? "OWNER/" : rights.joined(separator: " and "))
      + (rights.count > 1 ? ", as separate prefixes" : "")
      + (rights.contains { $0.contains("/datasets/") } ? ", since a data set is stored as OWNER/datasets/NAME" : "")
  }

  private static func spelling(of prefix: String, _ names: [String]) -> String {
    if !prefix.isEmpty, names.contains(where: { $0.utf8.starts(with: prefix.utf8) }) { return prefix }
    var plain = plain(prefix)
    // An address goes on after the name, and a reference has a tag there.
    if let name = names.filter({ plain.hasPrefix($0 + "/") || plain.hasPrefix($0 + ":") }).max(by: {
      $0.count < $1.count
    }) {
      plain = name
    }
    let ofDataSets = dataSet(plain)
    let meant = ofDataSets ?? plain
    // The beginning of a data set's name may as well be that of future models.
    let asDataSet = HubName.name(of: meant, isDataSet: meant.contains("/"))
    func stored(_ start: String) -> String? {
      (names.first { $0.utf8.starts(with: start.utf8) }
        ?? names.first { $0.lowercased().utf8.starts(with: start.lowercased().utf8) })
        .map { String(decoding: $0.utf8.prefix(start.utf8.count), as: UTF8.self) }
    }
    guard !meant.isEmpty else { return "OWNER/" }
    if let right = stored(meant) ?? (names.contains(asDataSet) ? asDataSet : nil) { return right }
    // The name is a future one, but its owner may exist.
    return meant.firstIndex(of: "/").flatMap { slash in
      stored(String(meant[...slash])).map { $0 + meant[slash...].dropFirst() }
    } ?? meant
  }

  /// A prefix without what surrounds a name in an address, a reference, a pattern or a client's cache.
  private static func plain(_ prefix: String) -> String {
    var parts = prefix.split { $0 == "/" || $0 == "\\" }.map(String.init)
    if let folder = parts.first(where: { $0.hasPrefix("models--") || $0.hasPrefix("datasets--") }) {
      let words = folder.split(separator: "--", omittingEmptySubsequences: false)
      return plain(words.dropFirst(words[0] == "models" ? 1 : 0).joined(separator: "/"))
    }
    if ["http:", "https:"].contains(parts.first) { parts = Array(parts.dropFirst(2)) }
    parts = Array(parts.drop { ["hf:", "hf.co", "huggingface.co", "."].contains($0) })
    var text = (parts.joined(separator: "/") + (!parts.isEmpty && "/\\".contains(prefix.last ?? " ") ? "/" : ""))[...]
    if text.hasPrefix("model:") { text = text.dropFirst(6) }
    text = text.drop { "^\"' ".contains($0) }
    if text.hasSuffix(".*") { text = text.dropLast(2) }
    text = text.prefix { !"@*?%$\"'".contains($0) }
    while text.last?.isWhitespace == true { text = text.dropLast() }
    // `models` is an owner, too, but no name has two of them.
    if text.hasPrefix("models/"), text.count(where: { $0 == "/" }) > 1, !text.hasPrefix("models/datasets/") {
      text = text.dropFirst(7)
    }
    return String(text)
  }

  /// The stored form of a prefix that names data sets as an address does; nil for any other.
  private static func dataSet(_ prefix: String) -> String? {
    let parts = prefix.split(separator: "/", omittingEmptySubsequences: false).map(String.init)
    if parts.count > 2, parts[1] == "dataset" { return ([parts[0], "datasets"] + parts[2...]).joined(separator: "/") }
    guard parts.count > 1, parts[0].lowercased() == "datasets", parts[1] != "datasets" else { return nil }
    return "\(parts[1].isEmpty ? "OWNER" : parts[1])/datasets/" + parts.dropFirst(2).joined(separator: "/")
  }
}
