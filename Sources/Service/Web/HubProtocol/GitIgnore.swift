import Hyperdrive

/// The rules of a `.gitignore` at the root of a model. Clients leave it to the server to apply them.
package struct GitIgnore {
  private let rules: [(pattern: PathPattern, ignores: Bool)]

  package init(_ text: [UInt8]) throws(HubError) {
    try Self.check(byteCount: UInt64(text.count))
    let lines = text.dropFirst(text.starts(with: [0xef, 0xbb, 0xbf]) ? 3 : 0).split(separator: 10)
    rules = lines.compactMap { line in
      var line = line.last == 13 ? line.dropLast() : line
      while line.last == 32, line.dropLast().last != UInt8(ascii: "\\") { line.removeLast() }
      guard let first = line.first, first != UInt8(ascii: "#") else { return nil }
      let isNegated = first == UInt8(ascii: "!")
      return (PathPattern(String(decoding: line.dropFirst(isNegated ? 1 : 0), as: UTF8.self)), !isNegated)
    }
  }

  /// Each path of an upload is compared with each rule.
  package static func check(byteCount: UInt64) throws(HubError) {
    if byteCount > 128 << 10 { throw .tooLarge(".gitignore exceeds the limit of 128 KiB") }
  }

  /// The last rule that matches decides, and none brings back what lies in an ignored folder.
  package func ignores(_ path: String) -> Bool {
    let names = PathPattern.names(path)
    return names.indices.contains { end in
      let start = Array(names[...end])
      return rules.last { $0.pattern.matches(start, isFolder: end < names.count - 1) }?.ignores == true
    }
  }
}
