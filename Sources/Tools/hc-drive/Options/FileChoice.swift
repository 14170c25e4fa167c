import ArgumentParser
import HubProtocol
import Hyperdrive
import ToolKit

/// Which files a command acts on.
struct FileChoice: ParsableArguments {
  @Option(
    name: .customLong("exclude"),
    help: ArgumentHelp("Leave out files that match this pattern, as in .gitignore; repeatable.", valueName: "pattern"))
  var excluded: [String] = []

  @Option(
    name: .customLong("include"),
    help: ArgumentHelp("Include files that match this pattern, even secrets or .git; repeatable.", valueName: "pattern")
  )
  var included: [String] = []
}

/// Applies a choice to the paths of one folder, and remembers what the user has to be told.
final class Exclusions {
  private struct Rule {
    /// The option, as it was typed.
    let text: String
    let patterns: [PathPattern]
    let excludes: Bool
    let isCatchAll: Bool
    var hasMatched = false
  }

  /// What other programs keep in a folder for themselves, passwords too.
  private static let privateNames = [".git", ".cache"]

  private var rules: [Rule]
  /// Whether each folder that was asked about is left out, or lies in one that is.
  private var folders: [DrivePath: Bool] = [.root: false]
  /// What was left out though no option said so.
  private(set) var privatePaths: [DrivePath] = []

  /// - Parameter folder: the folder on the disk, with which a pattern may begin; nil for the files of a drive.
  init(_ choice: FileChoice, in folder: String?) {
    func rule(_ option: String, _ text: String, excludes: Bool) -> Rule {
      let isNegated = excludes && text.utf8.first == UInt8(ascii: "!")
      let pattern = String(decoding: text.utf8.dropFirst(isNegated ? 1 : 0), as: UTF8.self)
      return Rule(
        text: "\(option) \(text)", patterns: [PathPattern(pattern)] + Self.completed(pattern, in: folder),
        excludes: excludes && !isNegated, isCatchAll: GitIgnore.isCatchAll(pattern))
    }
    rules =
      choice.excluded.map { rule("--exclude", $0, excludes: true) }
      + choice.included.map { rule("--include", $0, excludes: false) }
  }

  /// What a pattern means if it begins with a way to the folder, as the shell completes it.
  private static func completed(_ text: String, in folder: String?) -> [PathPattern] {
    guard let folder, let root = FullPath.resolve(folder).map(PathPattern.names) else { return [] }
    let names = PathPattern.names(text)
    for count in names.indices.dropFirst() {
      let start = (text.utf8.first == UInt8(ascii: "/") ? "/" : "") + names[..<count].joined(separator: "/")
      guard let place = FullPath.resolve(start).map(PathPattern.names) else { break }
      if place.starts(with: root) {
        return [PathPattern(Array(place.dropFirst(root.count) + names[count...]), like: text)]
      }
    }
    return []
  }

  /// Whether to leave out something on the disk, in a folder that is not left out.
  func excludes(_ path: DrivePath, isFolder: Bool) -> Bool {
    if let verdict = verdict(path, isFolder: isFolder) { return verdict }
    guard Self.privateNames.contains(path.nameText) else { return false }
    privatePaths.append(path)
    return true
  }

  /// How the options ask for this very file or folder.
  func inclusion(of names: [String], isFolder: Bool) -> PublicationFilter.Inclusion {
    let asking = matches(names, isFolder: isFolder).reversed().prefix { !$0.excludes }
    return asking.isEmpty ? .none : asking.allSatisfy(\.isCatchAll) ? .catchAll : .byName
  }

  /// Whether to leave out a file of a drive.
  func excludes(_ file: DriveFile) -> Bool { excludes(file.path, isLink: file.entry.link != nil) }

  func excludes(_ file: DrivePath, isLink: Bool) -> Bool {
    guard !rules.isEmpty else { return false }
    return excludes(folder: file.folder) || verdict(file, isFolder: isLink) == true
  }

  func excludes(folder: DrivePath) -> Bool {
    var (unknown, next) = ([DrivePath](), folder)
    while folders[next] == nil {
      unknown.append(next)
      next = next.folder
    }
    var isExcluded = folders[next] == true
    for folder in unknown.reversed() {
      isExcluded = isExcluded || verdict(folder, isFolder: true) == true
      folders[folder] = isExcluded
    }
    return isExcluded
  }

  /// What the last rule that matches says.
  private func verdict(_ path: DrivePath, isFolder: Bool) -> Bool? {
    rules.isEmpty ? nil : matches(path.names, isFolder: isFolder).last?.excludes
  }

  private func matches(_ names: [String], isFolder: Bool) -> [Rule] {
    let found = rules.indices.filter { rules[$0].patterns.contains { $0.matches(names, isFolder: isFolder) } }
    for index in found { rules[index].hasMatched = true }
    return found.map { rules[$0] }
  }

  /// Names patterns that matched nothing, and what was left out without one.
  ///
  /// - Parameter deed: what happened to that.
  func tell(_ deed: String) {
    for rule in rules where !rule.hasMatched { Messages.warning("\(rule.text) matches no file") }
    for name in Self.privateNames {
      let paths = privatePaths.filter { $0.nameText == name }
      guard let first = paths.min() else { continue }
      let more = paths.count > 1 ? " and \(paths.count - 1) more with the same name" : ""
      Messages.note("\(deed) \(first)\(more); pass --include \(name) to include such files")
    }
  }
}
