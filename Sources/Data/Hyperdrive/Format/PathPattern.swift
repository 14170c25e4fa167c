import ByteCoding
import Glibc

/// A pattern as in gitignore(5), without the `!` in front.
package struct PathPattern {
  /// From the root on. `**` stands for any number of names.
  private let parts: [String]
  private let isFolderOnly: Bool

  package init(_ text: some StringProtocol) {
    // A slash before the end ties the pattern to the root.
    let names = Self.names(text)
    self.init(text.utf8.dropLast().contains(UInt8(ascii: "/")) ? names : ["**"] + names, like: text)
  }

  /// - Parameter text: says by a slash at its end that only folders are meant.
  package init(_ names: [String], like text: some StringProtocol) {
    let names = names.filter { $0 != "." }
    // At the end, `**` means what is in a folder, and not the folder.
    parts = names.last == "**" ? names + ["*"] : names
    isFolderOnly = Array(text.utf8).last == UInt8(ascii: "/")
  }

  package static func names(_ text: some StringProtocol) -> [String] {
    Array(text.utf8).split(separator: UInt8(ascii: "/")).map { String(decoding: $0, as: UTF8.self) }
  }

  /// - Parameter names: those of the folders, and of the file or folder itself.
  package func matches(_ names: [String], isFolder: Bool) -> Bool {
    guard isFolder || !isFolderOnly, let last = parts.last, let name = names.last, Self.matches(last, name) else {
      return false
    }
    var (part, next) = (0, 0)
    // Only the newest `**` ever has to take another name.
    var retry: (part: Int, name: Int)?
    while next < names.count {
      if part < parts.count, parts[part] == "**" {
        part += 1
        retry = (part, next)
      } else if part < parts.count, Self.matches(parts[part], names[next]) {
        (part, next) = (part + 1, next + 1)
      } else if let from = retry {
        (part, next) = (from.part, from.name + 1)
        retry = (part, next)
      } else {
        return false
      }
    }
    return part == parts.count
  }

  /// A name with brackets, as the shell completes it, stands for itself, too.
  private static func matches(_ pattern: String, _ name: String) -> Bool {
    pattern.isExactly(name) || fnmatch(pattern, name, 0) == 0
  }
}
