import HypercoreCrypto

/// Several servers in one text, separated by commas or white space.
package enum ServerLists {
  private static let options = ["--server", "--peer", "--connect"]

  /// The servers of a list. The path of a Unix socket may have separators, so only a key or `unix:` ends it.
  package static func servers(in text: String) -> [String] {
    var found: [Substring] = []
    for word in text.split(whereSeparator: { $0.isWhitespace || $0 == "," }) {
      let isServer = word.hasPrefix("unix:") || (try? KeyIdentifier.decode(String(word.prefix { $0 != "@" }))) != nil
      if let last = found.last, !isServer, last.contains("/") || last.utf8.firstRange(of: "unix:".utf8) != nil {
        found[found.count - 1] = text[last.startIndex..<word.endIndex]
      } else {
        found.append(word)
      }
    }
    return found.map(String.init)
  }

  /// A command line that repeats an option for each server of its list.
  static func expanded(_ arguments: [String]) -> [String] {
    var (words, result) = (arguments[...], [String]())
    while let word = words.popFirst() {
      if word == "--" { return result + [word] + words }
      let parts = word.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
      let list = options.contains(parts[0]) ? servers(in: parts.dropFirst().first ?? words.first ?? "") : []
      guard !list.isEmpty, !list.contains(where: { $0.hasPrefix("-") }) else {
        result.append(word)
        continue
      }
      if parts.count == 1 { words.removeFirst() }
      result += list.flatMap { [parts[0], $0] }
    }
    return result
  }
}
