import ByteCoding
import Corestore
import Glibc
import JSON
package import RegistryNode
package import ToolKit
import TransportToolKit

/// Options of `registry-admin run` as plain words, so that they can be saved and compared without knowing each of them.
///
/// A file has one option on each line: its name, and then its value as the rest of the line. A value that begins with a
/// double quote is a JSON string. Empty lines, and those that begin with `#`, are ignored.
package struct OptionList: Equatable {
  package struct Option: Equatable, CustomStringConvertible {
    package let name: String
    package var value: String?

    /// The option as it is typed in a shell.
    package var description: String {
      let placeholder = OptionList.ofFiles.contains(name) ? " <path>" : ""
      return name + (value.map { " " + SafeText.word($0) } ?? placeholder)
    }

    /// Whether the value holds a shell command, which may have a secret in it.
    package var isCommand: Bool { ["--exec", "--exec-lines", "--apply"].contains(name) }
    /// Whether the option is meant for callers without a permission, whom a private database does not admit.
    package var isForStrangers: Bool { name == "--open-write" || name == "--http-read" && value == "anyone" }
    /// Whether the option lets callers do what they otherwise cannot.
    var opensNode: Bool { isForStrangers || ["--exec", "--exec-lines"].contains(name) }
    /// Whether the option has done its work once the store has a database. An invitation is a secret, too.
    package var actsOnStore: Bool {
      ["--join", "--join-file", "--base", "--schema", "--private", "--public", "--system"].contains(name)
    }
    /// Whether the option is the default that `run` spells out for the server.
    package var isDefault: Bool { name == "--sync" && value == "full" }
    /// Whether the option says where others find the node.
    var isOwnAddress: Bool { ["--listen", "--http", "--https", "--advertise"].contains(name) && value != "none" }
  }

  package private(set) var options: [Option] = []

  /// The settings that a node also takes as options.
  package static let settings: [Settings.Name] = [.dht, .httpRead, .httpURL]

  private static let longNames = [
    "-v": "--verbose", "-b": "--base", "--bootstrap": "--base", "-s": "--store", "--storage": "--store",
    "--connect": "--peer", "--server": "--peer", "--follow": "--live",
  ]
  private static let ofFiles: Set = [
    "--rights", "--write-log", "--backup", "--http-tokens", "--upstream-token", "--cluster-secret", "--schema",
    "--join-file", "--tls-certificate", "--tls-key",
  ]

  package init() {}

  /// A list of one option.
  init(name: String, value: String? = nil) { append(name, value) }

  /// The options of a command line, which may begin with the names of a tool and of its command.
  package init(commandLine: [String]) throws(ToolError) {
    try self.init(words: Array(commandLine.drop { !$0.hasPrefix("-") }))
  }

  /// The command has no other arguments, so a word without a dash is the value of the option before it.
  package init(words: [String]) throws(ToolError) {
    for word in words {
      if word.hasPrefix("-"), word != "-" {
        let parts = word.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
        append(parts[0], parts.dropFirst().first)
      } else {
        guard let last = options.indices.last, options[last].value == nil else {
          throw ToolError(.usage, "unexpected argument '\(word)'")
        }
        options[last].value = word
      }
    }
  }

  package mutating func append(_ name: String, _ value: String?) {
    options.append(Option(name: Self.longNames[name] ?? name, value: value))
  }

  package var words: [String] { options.map { option in option.name + (option.value.map { "=" + $0 } ?? "") } }
  package var text: String { options.map(\.description).joined(separator: " ") }
  /// Each name once, in the order of the options.
  package var names: [String] { options.reduce(into: []) { if !$0.contains($1.name) { $0.append($1.name) } } }

  package func filter(_ isKept: (Option) -> Bool) -> Self {
    var list = self
    list.options = options.filter(isKept)
    return list
  }

  package func has(_ name: String) -> Bool { options.contains { $0.name == name } }

  var servesHTTP: Bool { has("--http") || has("--https") }

  package subscript(name: String) -> Self { filter { $0.name == name } }

  /// The names for which the two lists have other options.
  package func names(differingFrom other: Self) -> [String] {
    other.updated(with: self).names.filter { self[$0] != other[$0] }
  }

  /// These options, in which each given one replaces all of its name.
  package func updated(with given: Self) -> Self {
    var list = filter { !given.names.contains($0.name) }
    list.options += given.options
    return list
  }

  /// These options, and an option for each of the ``settings`` that applies to them. A later shell may lack the settings.
  ///
  /// - Parameter stage: nil for a node in one process.
  package func addingSettings(of stage: NodeStage?, _ value: (Settings.Name) throws -> String?) rethrows -> Self {
    var list = self
    for setting in Self.settings {
      let name = "--" + setting.rawValue
      let applies = stage?.takes(name) != false && (setting == .dht || servesHTTP)
      if applies, !has(name), let value = try value(setting), !value.isEmpty { list.append(name, value) }
    }
    return list
  }

  /// These options with absolute paths and whole addresses, so that they mean the same in every working directory.
  package var absolute: Self {
    var list = self
    for (index, option) in options.enumerated() {
      guard let value = option.value, !value.isEmpty else { continue }
      list.options[index].value = Self.absolute(value, of: option.name)
    }
    return list
  }

  private static func absolute(_ value: String, of name: String) -> String {
    if ofFiles.contains(name) {
      // A URL must still be refused as a backup folder.
      let isKept = value == "-" || name == "--backup" && (try? BackupFolder.parse(value)) == nil
      return isKept ? value : absolute(path: value)
    }
    if ["--listen", "--http", "--https", "--peer", "--advertise"].contains(name) {
      let start = value.hasPrefix("unix:") ? value.startIndex : value.firstIndex(of: "@").map(value.index(after:))
      guard let start else { return value.withHost }
      guard value[start...].hasPrefix("unix:") else { return value[..<start] + String(value[start...]).withHost }
      return value[..<start] + "unix:" + absolute(path: String(value[start...].dropFirst(5)))
    }
    if name == "--apply" { return inWorkingDirectory(value[...]) }
    guard ["--exec", "--exec-lines"].contains(name), let end = value.firstIndex(of: "=") else { return value }
    return value[...end] + inWorkingDirectory(value[end...].dropFirst())
  }

  /// A shell command that keeps the present working directory, unless the command already names a directory in this way.
  private static func inWorkingDirectory(_ command: Substring) -> String {
    let isPlaced = ["cd /", "cd '/"].contains(where: command.hasPrefix) && command.firstRange(of: " || exit; ") != nil
    return (isPlaced ? "" : "cd \(SafeText.word(Folder.absolute("."))) || exit; ") + command
  }

  /// A path with `..` would need the working directory to stay.
  private static func absolute(path: String) -> String {
    let parts = Folder.absolute(path).split(separator: "/")
    guard let last = parts.lastIndex(of: ".."), let start = Folder.resolved("/" + parts[...last].joined(separator: "/"))
    else { return Folder.absolute(path) }
    return Folder.absolute(([start[...]] + parts[(last + 1)...]).joined(separator: "/"))
  }

  /// These options with the units that releases before 0.7.0 assumed, and that are now required.
  package var withUnits: Self {
    var list = self
    for (index, option) in options.enumerated() {
      guard let value = option.value, value != "0", let last = value.last else { continue }
      if option.name == "--trash", last.isNumber || last == "m" {
        list.options[index].value = value + (last == "m" ? "in" : "s")
      } else if ["--keep", "--upstream-keep", "--http-uploads"].contains(option.name), Int(value) ?? .max < 1_000 {
        list.options[index].value = value + "B"
      }
    }
    return list
  }

  // MARK: Files

  /// Nil if there is no such file.
  package init?(file path: String) throws(ToolError) {
    guard access(path, F_OK) == 0 else { return nil }
    var reader = try RecordReader(path: path, framing: .textLines, isReplaceable: true)
    var number = 0
    while let bytes = try reader.next() {
      number += 1
      let line = String(decoding: bytes, as: UTF8.self).trimmed
      if line.isEmpty || line.hasPrefix("#") { continue }
      try reader.requireUTF8(bytes, number: number)
      let name = line.prefix { !$0.isWhitespace && $0 != "=" }
      var value: String? = String(line[name.endIndex...].dropFirst().trimmed)
      if let text = value, !Self.isPlain(text) { value = text.isEmpty ? "" : (try? JSON(parsing: text))?.string }
      guard name.hasPrefix("-"), let value else {
        throw ToolError(
          .usage, "\(path):\(number): this line is not a valid option",
          hint: "write one option per line, such as --listen 9001, with no comment after "
            + "it; if you quote a value, write it as a JSON string")
      }
      let hasValue = line.endIndex != name.endIndex
      let isRelativeFile = Self.ofFiles.contains(String(name)) && hasValue && !value.hasPrefix("/") && value != "-"
      let isRelativeSocket = value.hasPrefix("unix:") && !value.hasPrefix("unix:/")
      if isRelativeFile || isRelativeSocket {
        throw ToolError(.usage, "\(path):\(number): \(name) needs an absolute path")
      }
      append(String(name), hasValue ? value : nil)
    }
  }

  package func write(to path: String, comment: String) throws(ToolError) {
    let file = try AtomicFile(path, mode: 0o600)
    try file.output.line("# " + comment)
    for option in options {
      let value = option.value.map { " " + (Self.isPlain($0) ? $0 : JSON.string($0).text()) }
      try file.output.line(option.name + (value ?? ""))
    }
    try file.commit()
    StoreOwner.handOver(path)
  }

  /// Whether a value can stand without quotes. One that looks like a shell's quotes or comment cannot.
  private static func isPlain(_ value: String) -> Bool {
    !value.isEmpty && value.trimmed == value && !"\"'".contains(value.prefix(1)) && !value.contains(" #")
      && value.utf8.allSatisfy { $0 >= 0x20 }
  }
}
