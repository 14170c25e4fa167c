/// One of the three processes that a node can run as, instead of one.
package enum NodeStage: String, CaseIterable, Sendable {
  /// Exchanges blocks and cards with peers, and has the node's addresses.
  case peers
  /// Orders and applies log entries, votes and signs.
  case order
  /// Answers callers.
  case calls

  /// The command that runs the stage.
  package var command: String {
    switch self {
    case .peers: "hc-log replicate --live --base"
    case .order: "ab-linearize follow --namespace registry"
    case .calls: "rpc-serve --calls-only"
    }
  }

  /// Whether the stage takes an option of `registry-admin run`.
  package func takes(_ option: String) -> Bool {
    switch option {
    case "-s", "--store", "--storage", "--sync", "-q", "--quiet", "--errors", "--color", "--colour", "--json": true
    case "--ack-interval", "--ack-threshold", "--write-delay": self == .order
    case "--listen", "--peer", "--dht", "--dht-port", "--advertise", "--name", "--share", "--keep", "--ready-fd",
      "--backup", "--backup-secrets", "--keep-backups", "--keep-history", "--drop-hashes":
      self == .peers
    // The `peers` stage admits callers that have a permission, and the `calls` stage decides what they may do.
    case "--rights", "--allow-write", "--admin", "--open-write", "--drives", "--max-connections", "--timeout", "-v",
      "--verbose", "--cluster", "--cluster-secret":
      self != .order
    default: self == .calls
    }
  }

  /// Whether an option has its effect through this stage. Of the stages that take an option, only one is responsible for it.
  package func isResponsible(for option: String) -> Bool {
    if option == "--apply" || option == "--view" { return self == .order }
    if option == "--drives" { return self == .peers }
    return self == [.calls, .peers, .order].first { $0.takes(option) }
  }

  /// The command that runs the stage with the options of its last run.
  package var repeatingCommand: String { "registry-admin run --stage \(rawValue)" }

  /// Names the missing stage, and the command that brings the stage back as it ran.
  package func absence(in directory: String) -> String {
    let start = "the stage \(rawValue), which is not running: "
    let hadOptions = Self.hasOptions(lastRunPath(in: directory))
    if hadOptions == true { return start + "`\(repeatingCommand)` starts it" }
    // No command may be offered that would run the node without its protections.
    if hadOptions == nil, self != .order, Self.hasOptions(Self.protectionsPath(in: directory)) == true {
      return start + "start it with the command that you used before, because its last options were not recorded; "
        + "`registry-admin options` shows the options that protected the node, which you should include"
    }
    return start + "`\(command)` starts it"
  }

  /// Whether a file of the store's record of options has any; nil if there is no such file.
  private static func hasOptions(_ path: String) -> Bool? {
    readStateFile(path)?.split(separator: UInt8(ascii: "\n")).contains { $0.first == UInt8(ascii: "-") }
  }

  /// The file with the protections that the node has had.
  package static func protectionsPath(in directory: String) -> String { directory + "/node.protections" }

  /// The file with the options of the stage's last run, one on each line.
  package func lastRunPath(in directory: String) -> String { directory + "/node.last-run." + rawValue }

  /// The file in the store's folder that the stage locks, and in which it keeps its ``StageNote``.
  package func path(in directory: String) -> String { directory + "/node." + rawValue }

  /// The process that runs the stage on a store; nil when none does.
  package func holder(directory: String) -> Int32? { NodeLock.holder(of: path(in: directory)) }
}
