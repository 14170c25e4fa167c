import ArgumentParser
package import RegistryNode

/// One option of a node: a row of the table ``all``. Parsing, help, saving, backups and stages take their facts from that row.
package struct NodeSetting: Sendable {
  /// The commands that take an option.
  package struct Takers: OptionSet, Sendable {
    package let rawValue: UInt8

    package init(rawValue: UInt8) { self.rawValue = rawValue }

    /// - Parameter stage: nil for a node in one process.
    package init(only stage: NodeStage?) {
      rawValue =
        switch stage {
        case nil: 1
        case .peers: 2
        case .order: 4
        case .calls: 8
        }
    }

    /// The step that creates a database, or joins one.
    package static let founding = Self(rawValue: 16)
    /// `registry-admin init`, apart from that step.
    package static let report = Self(rawValue: 32)

    static let peers: Self = [Self(only: nil), Self(only: .peers)]
    static let order: Self = [Self(only: nil), Self(only: .order)]
    static let calls: Self = [Self(only: nil), Self(only: .calls)]
    /// The stage `peers` admits callers that have a permission, and the stage `calls` decides what they may do.
    static let doors: Self = [.peers, .calls]
    static let everyone: Self = [.peers, .order, .calls, .report]
  }

  /// What an option does to a node, which decides whether the store keeps the option (docs/reference/options.md).
  package enum Effect: Sendable {
    case plain
    /// The option says where the node or its peers are found.
    case locates
    /// Without the option, the node would keep serving, and nobody would notice the harm.
    case protects
    /// The option makes the node delete history, backups or files.
    case deletes
    /// The option lets somebody in, so it must end when it is deleted from a command line.
    case opens
    /// The option locates a peer, which a private database then also lets in.
    case opensIfPrivate
    /// The option has done its work once the store has a database. An invitation is a secret, too.
    case setsUp
    /// The option is never saved, but a stage that has died needs it again.
    case ofRun
    /// The option tells one process where its store is, or how to report.
    case ofProcess
  }

  /// A section of the help.
  package enum Topic: Sendable {
    case common, access, cluster, files, backups, https, http, upstream, commands, service, tuning
  }

  /// The name with its dashes.
  package let name: String
  package let value: Value
  package let takers: Takers
  /// The effect, unless ``valueThatOpens`` is given.
  let effect: Effect
  let valueThatOpens: String?
  /// The options of which this option needs one.
  let needs: [String]
  package let needsStore: Bool
  /// Other spellings of the name, with their dashes.
  let aliases: [String]
  /// Nil for an option that each command declares itself, since the option is not particular to nodes.
  let help: String?

  init(
    _ name: String, _ value: Value, for takers: Takers, _ effect: Effect, opensWith valueThatOpens: String? = nil,
    needs: [String] = [], needsStore: Bool = false, aliases: [String] = [], help: String? = nil
  ) {
    self.name = "--" + name
    self.value = value
    self.takers = takers
    self.effect = effect
    self.valueThatOpens = valueThatOpens
    self.needs = needs.map { "--" + $0 }
    self.needsStore = needsStore
    self.aliases = aliases
    self.help = help
  }

  package static let all = table.flatMap(\.settings) + ofOtherParsers

  package static func named(_ name: String) -> Self? { all.first { $0.name == name || $0.aliases.contains(name) } }

  /// The names in some sections of the help, separated by spaces.
  package static func names(in topics: Topic...) -> String {
    topics.flatMap { topic in table.filter { $0.topic == topic }.flatMap(\.settings) }.map(\.name).joined(
      separator: " ")
  }

  /// - Parameter stage: nil for a node in one process.
  package func isTaken(by stage: NodeStage?) -> Bool { takers.contains(Takers(only: stage)) }
}
