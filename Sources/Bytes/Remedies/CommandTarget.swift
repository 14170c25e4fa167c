import Basics
import Synchronization

/// The store and the servers that a command line names.
package struct CommandTarget: Sendable {
  /// The option that names the store, with a space before it, as a shell takes it.
  private var store = ""
  /// The options that lead to the nodes, in the same form.
  private var servers = ""
  /// Whether the servers are nodes that take calls. For other tools, the same options name peers.
  private var callsNodes = false

  private static let toolsWithStore: Set<Substring> = [
    "registry-admin", "hc-log", "hc-drive", "hdb-view", "ab-linearize", "rpc-call", "rpc-serve",
  ]
  /// The verbs of `hc-drive` that can call a node.
  private static let verbsOfModels: Set<Substring> = [
    "publish", "versions", "tag", "pin", "delete", "undelete", "trash", "prune", "mirror",
  ]

  private static let current = Mutex(CommandTarget(tool: "", arguments: []))

  /// A tool sets this target at its start. In other programs it stays empty, and commands get no options.
  package static var ofProcess: CommandTarget {
    get { current.withLock { $0 } }
    set { current.withLock { $0 = newValue } }
  }

  package init(tool: String, arguments: [String]) {
    guard Self.toolsWithStore.contains(tool[...]) else { return }
    callsNodes = ["rpc-call", "hc-drive"].contains(tool)
    var words = arguments.prefix { $0 != "--" }
    while let word = words.popFirst() {
      let parts = word.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
      guard let value = parts.dropFirst().first ?? words.first else { break }
      switch parts[0] {
      case "-s", "--store", "--storage": store = " --store " + SafeText.word(value)
      case "--server", "--peer", "--base", "--system", "--dht", "--identity":
        servers += " \(parts[0]) \(SafeText.word(value))"
      default: break
      }
    }
  }

  package var namesServers: Bool { !servers.isEmpty }

  /// Adds the options that lead to this target. Commands of other programs, and those that name a store, stay unchanged.
  func aiming(_ command: String) -> String {
    let words = command.split(separator: " ")
    guard words.count > 1, Self.toolsWithStore.contains(words[0]), !words.contains("--store") else { return command }
    let takesServers = words[0] == "rpc-call" || (words[0] == "hc-drive" && Self.verbsOfModels.contains(words[1]))
    let options = store + (callsNodes && takesServers ? servers : "")
    // No option can follow `--`.
    let end = words.dropFirst(2).first == "--" ? words[1].endIndex : command.endIndex
    return String(command[..<end]) + options + command[end...]
  }

  /// Takes the store out of the commands of a message, for a caller who must not learn the node's folder.
  package func hidingStore(in text: String) -> String {
    guard !store.isEmpty else { return text }
    let ending = Array((store + "`").utf8)
    var bytes = Array(text.utf8)
    while let range = bytes.firstRange(of: ending) { bytes.removeSubrange(range.dropLast()) }
    return String(decoding: bytes, as: UTF8.self)
  }
}
