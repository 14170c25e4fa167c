import ArgumentParser

/// The rows of the table that one command declares through ``NodeArguments``.
package protocol NodeArgumentChoice: SendableMetatype {
  static func includes(_ setting: NodeSetting) -> Bool
}

/// Declares options of a node to a command's parser, which then accepts them, and lists them in help and completions.
///
/// The parser finds a command's options by reflection, so a custom mirror can give it the rows of a table. The values are
/// taken from ``OptionList/ofProcess``, since they must be merged with the saved options before they get their types.
package struct NodeArguments<Choice: NodeArgumentChoice>: ParsableArguments, CustomReflectable {
  private struct Key: CodingKey {
    let stringValue: String
    var intValue: Int? { nil }

    init(stringValue: String) { self.stringValue = stringValue }
    init?(intValue: Int) { nil }
  }

  private static var settings: [NodeSetting] { NodeSetting.all.filter { $0.help != nil && Choice.includes($0) } }

  /// Those of these options that are on the command line.
  package var given: OptionList {
    OptionList.ofProcess.filter { $0.setting.help != nil && Choice.includes($0.setting) }
  }

  package init() {}

  /// The parser refuses a word that no key has read.
  package init(from decoder: any Decoder) throws {
    let container = try decoder.container(keyedBy: Key.self)
    func read<Declaration: Decodable>(_ declaration: Declaration, _ name: String) throws {
      _ = try container.decode(Declaration.self, forKey: Key(stringValue: name))
    }
    for setting in Self.settings { try read(setting.declaration, setting.name) }
  }

  package var customMirror: Mirror { Mirror(self, children: Self.settings.map { ($0.name, $0.declaration) }) }
}

extension NodeSetting {
  fileprivate var declaration: any Decodable {
    let letters = aliases.filter { $0.count == 2 }.compactMap(\.last)
    let names = NameSpecification(letters.map { .customShort($0) } + [.customLong(String(name.dropFirst(2)))])
    let help = ArgumentHelp(help ?? "", valueName: value.name)
    guard value.kind != .flag else { return Flag<Bool>(wrappedValue: false, name: names, help: help) }
    let completion: CompletionKind? =
      switch value.kind {
      case .file: .file()
      case .folder: .directory
      case .choice(let words): .list(words)
      default: nil
      }
    guard value.isRepeatable else { return Option<String?>(name: names, help: help, completion: completion) }
    let parsing: ArrayParsingStrategy = value.kind == .option ? .unconditionalSingleValue : .singleValue
    return Option<[String]>(wrappedValue: [], name: names, parsing: parsing, help: help, completion: completion)
  }
}
