/// Adds the store or the servers of this command line to the commands that a message quotes, so that they work as printed.
package struct QuotedCommands: Sendable {
  private let tool: String
  private var store: String?
  /// The options that lead to the nodes, as a shell takes them.
  private var servers = ""

  /// Commands that begin like this use no store, make a new one, or are only mentioned.
  private static let unrelated = [
    "registry-admin make-token", "registry-admin snapshots", "registry-admin restore",
    "registry-admin schema build", "registry-admin schema infer", "hc-log cat --oplog", "hc-log cat --range",
    "hc-log export", "hc-log import",
    "hc-drive serve", "hdb-view apply", "ab-linearize read", "rpc-call --make-identity",
    "rpc-call --server",
  ]
  private static let mentions = [
    "ab-linearize order", "ab-linearize follow", "registry-admin schema", "registry-admin invite",
  ]
  private static let otherSources: Set<Substring> = ["--store", "--stdin", "--archive", "--apply"]
  /// A clause with one of these words sends the user to another node or store.
  private static let elsewhere = [
    "on a member", "on an indexer", "an indexer can", "the new node", "that node", "that server", "other node",
    "at another", "another store", "` there", "its `", "on a node", "their --rights", "the server must", "admits it",
    "where the base",
  ]
  private static let tools = [
    "registry-admin", "hc-log", "hc-drive", "hdb-view", "ab-linearize", "rpc-call", "rpc-serve",
  ]
  private static let verbsOfModels: Set<Substring> = [
    "publish", "versions", "tag", "pin", "delete", "undelete", "trash", "prune", "mirror",
  ]

  /// For the command line of this process.
  package static let own = QuotedCommands(tool: Messages.tool, arguments: ProcessArguments.rest)

  package init(tool: String, arguments: [String]) {
    self.tool = tool
    guard Self.tools.contains(tool) else { return }
    var words = arguments.prefix { $0 != "--" }
    while let word = words.popFirst() {
      let parts = word.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
      guard let value = parts.dropFirst().first ?? words.first else { break }
      switch parts[0] {
      case "-s", "--store", "--storage": store = value
      case "--server", "--peer", "--base", "--system", "--dht", "--identity":
        servers += " \(parts[0]) \(SafeText.word(value))"
      default: break
      }
    }
  }

  package var namesServers: Bool { !servers.isEmpty }

  package func completed(_ text: String) -> String {
    guard store != nil || !servers.isEmpty, text.utf8.contains(UInt8(ascii: "`")) else { return text }
    return text.split(separator: ";", omittingEmptySubsequences: false).map { clause in
      let parts = clause.split(separator: "`", omittingEmptySubsequences: false)
      guard !parts.count.isMultiple(of: 2) else { return String(clause) }
      let isHere = !Self.elsewhere.contains { clause.utf8.firstRange(of: $0.utf8) != nil }
      return parts.enumerated().map { $0.isMultiple(of: 2) || !isHere ? String($1) : completed(command: $1) }
        .joined(separator: "`")
    }.joined(separator: ";")
  }

  private func completed(command: Substring) -> String {
    let words = command.split(separator: " ")
    guard words.count > 1, Self.tools.contains(String(words[0])), words[0] != "rpc-serve" || words[1] == "--calls-only",
      Self.otherSources.isDisjoint(with: words),
      !Self.unrelated.contains(where: command.hasPrefix), !Self.mentions.contains(String(command))
    else { return String(command) }
    let callsNodes =
      ["rpc-call", "hc-drive"].contains(tool)
      && (words[0] == "rpc-call" || words[0] == "hc-drive" && Self.verbsOfModels.contains(words[1]))
    let options = (store.map { " --store " + SafeText.word($0) } ?? "") + (callsNodes ? servers : "")
    // No option can follow `--`.
    let end = words.dropFirst(2).first == "--" ? words[1].endIndex : command.endIndex
    return String(command[..<end]) + options + command[end...]
  }
}
