import ArgumentParser
import Basics
package import RegistryNode
package import ToolKit

/// Options of a node as words, in which form they are merged, saved and compared. ``NodeSettings`` gives them their types.
package struct OptionList: Equatable, Sendable {
  package struct Option: Equatable, Sendable, CustomStringConvertible {
    /// How long an option in a file applies.
    enum Term: CaseIterable { case oneRun, whilePublic, lasting }

    package let setting: NodeSetting
    package var value: String?
    var term = Term.lasting

    package var name: String { setting.name }
    package var effect: NodeSetting.Effect { value != nil && value == setting.valueThatOpens ? .opens : setting.effect }
    /// Whether the value holds a shell command, which may have a secret in it.
    package var isCommand: Bool { [.command, .method].contains(setting.value.kind) }
    /// Whether `node.options` may have the option.
    package var canBeSaved: Bool { effect != .ofRun && effect != .ofProcess && !namesDescriptor }

    /// The option as it is typed in a shell.
    package var description: String {
      name + (value.map { ($0.hasPrefix("-") && $0 != "-" ? "=" : " ") + SafeText.word($0) } ?? "")
    }

    package static func == (one: Self, other: Self) -> Bool { one.name == other.name && one.value == other.value }
  }

  package private(set) var options: [Option] = []

  /// The options of a node on the command line of this process.
  package static let ofProcess = OptionList(among: ProcessArguments.rest)

  /// The settings of the environment and of the configuration file that a node also takes as options.
  package static let userSettings: [Settings.Name] = [.dht, .httpRead, .httpURL]

  package init(_ options: [Option] = []) { self.options = options }

  /// A command line that has nothing but options of a node.
  package init(words: [String]) throws {
    var rest = words[...]
    while !rest.isEmpty { try take(from: &rest) }
  }

  /// The options of a node among other words, which another parser judges.
  package init(among words: [String]) {
    var rest = words[...]
    while !rest.isEmpty { try? take(from: &rest) }
  }

  /// Takes at least one word, also if it fails.
  private mutating func take(from words: inout ArraySlice<String>) throws {
    let word = words.removeFirst()
    guard word.hasPrefix("-") else { throw ValidationError("unexpected argument '\(word)'") }
    let parts = word.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
    var value = parts.dropFirst().first
    if value == nil, let kind = NodeSetting.named(word)?.value.kind, kind != .flag, let next = words.first,
      kind == .option || next == "-" || !next.hasPrefix("-")
    {
      value = words.removeFirst()
    }
    try append(parts[0], value)
  }

  package mutating func append(_ name: String, _ value: String?) throws {
    guard let setting = NodeSetting.named(name) else {
      let near = Spelling.nearest(to: name, in: NodeSetting.all.flatMap { [$0.name] + $0.aliases })
      throw ValidationError("unknown option '\(name)'" + (near.map { ". Did you mean '\($0)'?" } ?? ""))
    }
    guard (value == nil) == (setting.value.kind == .flag) else {
      throw ValidationError(value == nil ? "missing value for '\(name)'" : "the option '\(name)' takes no value")
    }
    if !setting.value.isRepeatable { options.removeAll { $0.name == setting.name } }
    var values = [value]
    if let value, setting.value.kind == .option { values = ["--" + value.drop { $0 == "-" }] }
    if let value, setting.value.kind == .server, case let servers = ServerLists.servers(in: value), !servers.isEmpty {
      values = servers
    }
    options += values.map { Option(setting: setting, value: $0) }
  }

  package var isEmpty: Bool { options.isEmpty }
  package var words: [String] { options.map { option in option.name + (option.value.map { "=" + $0 } ?? "") } }
  package var text: String { options.map(\.description).joined(separator: " ") }
  /// The text for a log, which others may read.
  package var textWithoutCommands: String {
    options.map { $0.isCommand ? $0.name + " …" : $0.description }.joined(separator: " ")
  }

  /// Each name once, in the order of the options.
  package var names: [String] { options.reduce(into: []) { if !$0.contains($1.name) { $0.append($1.name) } } }
  /// The names that `--without` gives.
  package var droppedNames: [String] { options.filter { $0.setting.value.kind == .option }.compactMap(\.value) }

  package func filter(_ isKept: (Option) -> Bool) -> Self { Self(options.filter(isKept)) }
  package func has(_ name: String) -> Bool { options.contains { $0.name == name } }
  package subscript(name: String) -> Self { filter { $0.name == name } }

  /// The options that lack another option which they need.
  package var idle: Self { filter { !$0.setting.needs.isEmpty && !$0.setting.needs.contains(where: has) } }

  /// The names for which the two lists have other options.
  package func names(differingFrom other: Self) -> [String] {
    other.updated(with: self).names.filter { self[$0] != other[$0] }
  }

  /// These options, in which each given one replaces all of its name.
  package func updated(with given: Self) -> Self { Self(options.filter { !given.has($0.name) } + given.options) }

  /// These options without the named ones, and without those that then have no use. A protection stays for a later use.
  package func dropping(_ names: [String]) -> Self {
    let rest = filter { !names.contains($0.name) }
    let (idleBefore, idleNow) = (idle, rest.idle)
    return rest.filter { !idleNow.has($0.name) || idleBefore.has($0.name) || $0.effect == .protects }
  }

  func withTerm(_ term: Option.Term) -> Self {
    Self(options.map { Option(setting: $0.setting, value: $0.value, term: term) })
  }

  /// An option for each of the ``userSettings`` that applies to a process with these options.
  ///
  /// - Parameter stage: nil for a node in one process.
  package func missingSettings(of stage: NodeStage?, _ value: (Settings.Name) throws -> String?) throws -> Self {
    var found = Self()
    for setting in Self.userSettings {
      let name = "--" + setting.rawValue
      guard !has(name), !droppedNames.contains(name), let value = try value(setting), !value.isEmpty else { continue }
      try found.append(name, value)
    }
    let idle = updated(with: found).idle
    return found.filter { $0.setting.isTaken(by: stage) && !idle.has($0.name) }
  }
}
