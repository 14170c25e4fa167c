import ArgumentParser
import Glibc
import Hyperdrive

/// Which files of a folder are imported.
struct FileChoice: ParsableArguments {
  @Flag(
    name: [.customShort("L"), .customLong("dereference")], help: "Import the files that links lead to, not the links.")
  var followsLinks = false

  @Option(
    name: .customLong("exclude"),
    help: ArgumentHelp("Leave out files and folders with this name or path; repeatable.", valueName: "pattern"))
  var patterns: [String] = []

  /// As in `.gitignore`, a pattern with a slash before its end begins at the root, and any other one matches a name.
  func excludes(_ path: DrivePath) -> Bool {
    patterns.contains { pattern in
      let parts = pattern.split(separator: "/").filter { $0 != "." }.joined(separator: "/")
      let text = pattern.dropLast().contains("/") ? path.bytes.dropFirst() : path.name
      return fnmatch(parts, String(decoding: text, as: UTF8.self), FNM_PATHNAME) == 0
    }
  }
}
