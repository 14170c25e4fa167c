import ByteCoding
import Hyperdrive

/// The rules of the `.gitignore` files of a folder and its subfolders, as in gitignore(5). A path is a list of names.
package struct GitIgnore {
  package static let fileName = ".gitignore"

  private struct Rule {
    let pattern: PathPattern
    let ignores: Bool
    let isCatchAll: Bool
  }

  /// The rules of each folder that has a `.gitignore`.
  private var rules: [[ExactText]: [Rule]] = [:]

  package init() {}

  /// Adds the rules of the `.gitignore` in a folder.
  package mutating func add(_ file: [UInt8], in folder: [String] = []) {
    rules[folder.map { ExactText($0) }] = Self.utf8(of: file).split(separator: 10).compactMap { line in
      var line = line.last == 13 ? line.dropLast() : line
      while line.last == 32, line.dropLast().last != UInt8(ascii: "\\") { line.removeLast() }
      guard let first = line.first, first != UInt8(ascii: "#") else { return nil }
      let isNegated = first == UInt8(ascii: "!")
      let text = String(decoding: line.dropFirst(isNegated ? 1 : 0), as: UTF8.self)
      // For git, the lines `.`, `/` and `!` match nothing.
      guard PathPattern.names(text).contains(where: { $0 != "." }) else { return nil }
      return Rule(pattern: PathPattern(text), ignores: !isNegated, isCatchAll: Self.isCatchAll(text))
    }
  }

  /// A text without its byte order mark. Windows PowerShell writes UTF-16 for `echo NAME >.gitignore`.
  private static func utf8(of file: [UInt8]) -> [UInt8] {
    guard file.starts(with: [0xff, 0xfe]) else {
      return Array(file.dropFirst(file.starts(with: [0xef, 0xbb, 0xbf]) ? 3 : 0))
    }
    let units = stride(from: 2, to: file.count - 1, by: 2).map { UInt16(file[$0]) | UInt16(file[$0 + 1]) << 8 }
    return Array(String(decoding: units, as: UTF16.self).utf8)
  }

  /// Whether a pattern, such as `data/**` or `.*`, matches files without giving any part of their names.
  package static func isCatchAll(_ pattern: String) -> Bool {
    PathPattern.names(pattern).last?.utf8.allSatisfy { "*?.".utf8.contains($0) } ?? true
  }

  /// The number of names in the outermost part of a path that is ignored; nil if the path is not ignored. No rule
  /// brings back what lies in an ignored folder.
  package func ignoredDepth(of path: [String], isFolder: Bool = false) -> Int? {
    let layers = layers(above: path)
    guard !layers.isEmpty else { return nil }
    return (1...path.count).first { depth in
      Self.matches(of: Array(path[..<depth]), isFolder: isFolder || depth < path.count, layers).last?.ignores == true
    }
  }

  /// Whether a `!` line asks for a file by its name, or by a part of its name, and no other rule ignores the file.
  package func asksFor(_ path: [String]) -> Bool {
    ignoredDepth(of: path) == nil
      && Self.matches(of: path, isFolder: false, layers(above: path)).last { $0.ignores || !$0.isCatchAll }?.ignores
        == false
  }

  private typealias Layer = (depth: Int, rules: [Rule])

  /// The rules of the folders that contain a path, outermost first.
  private func layers(above path: [String]) -> [Layer] {
    guard !rules.isEmpty else { return [] }
    let names = path.map { ExactText($0) }
    return names.indices.compactMap { depth in rules[Array(names[..<depth])].map { (depth, $0) } }
  }

  /// The rules that match a path. The last one decides.
  private static func matches(of path: [String], isFolder: Bool, _ layers: [Layer]) -> [Rule] {
    layers.filter { $0.depth < path.count }.flatMap { depth, rules in
      let rest = Array(path[depth...])
      return rules.filter { $0.pattern.matches(rest, isFolder: isFolder) }
    }
  }
}
