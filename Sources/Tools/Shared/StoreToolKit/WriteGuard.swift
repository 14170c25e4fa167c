import Autobase
package import Corestore
package import Hypercore
import HypercoreCrypto
package import ToolKit

/// Keeps the tools from giving a log a second history after its store has gone back in time, and says how to go on.
package struct WriteGuard {
  private let store: Corestore
  /// The option that names the store in commands.
  package let option: String

  package init(_ store: Corestore) {
    self.store = store
    option = " --store " + SafeText.word((store.context.storage as? SQLiteStorage)?.directory ?? ".")
  }

  /// Call this before the first write to a log, and keep the session while it is written.
  ///
  /// - Parameters:
  ///   - text: names the log in the message.
  ///   - fetching: the command that fetches newer blocks.
  /// - Throws: ``ToolError``, refused while peers may have more of the log.
  package func admit(_ log: Hypercore, as text: String? = nil, fetching: String? = nil) throws {
    guard try store.isInDoubt(about: log) else { return store.noteWrites(to: log) }
    let name = try word(for: log)
    let loss = try store.lostLength(of: log).map { "it had \(counted($0, "block")), and has \(log.length) here" }
    let fetching = fetching ?? "hc-log replicate\(option) --peer KEY@ADDRESS \(name)"
    throw ToolError(
      .refused,
      "peers may have more of \(text ?? name), and a second history would ruin it permanently: "
        + (loss.map { "an older database has replaced that of the store; \($0)" }
          ?? "the store comes from a backup or an older copy"),
      hints: ["`\(fetching)` fetches the newer blocks, and writing continues after them", try confirming(log)])
  }

  /// Call this before logs are fetched from peers.
  ///
  /// - Returns: what to call afterwards. It ends the doubt about the logs that have grown. A peer without newer blocks
  ///   proves nothing, since it may be as far behind as this store.
  package func fetching(_ logs: [Hypercore]) throws -> () throws -> Void {
    let before = try logs.filter(store.isInDoubt).map { (log: $0, head: ($0.fork, $0.length)) }
    return {
      for (log, head) in before {
        if let length = try store.lostLength(of: log) {
          Messages.warning("\(try word(for: log)) had \(counted(length, "block")), and has \(log.length) here")
          Messages.hint("another peer may have the rest; " + (try confirming(log)))
        } else if head < (log.fork, log.length) {
          try store.endDoubt(about: log)
          Messages.note("fetched newer blocks of \(try word(for: log)): writing continues after them")
        } else if try !Autobase.owns(log) {
          Messages.hint("no newer blocks of \(try word(for: log)) came; " + (try confirming(log)))
        }
      }
    }
  }

  /// The logs that this store writes, except those of Autobases, which have their own ways to recover.
  package func ownLogs() throws -> [Hypercore] {
    try store.cores().filter { $0.publicKey != nil }.map { try store.get(key: $0.key, isReadOnly: true) }
      .filter { try !Autobase.owns($0) }
  }

  /// Whether this store has made a log, but no longer has its secret key.
  package func hasLostKey(of log: Hypercore) throws -> Bool {
    try log.keyPair == nil && store.cores().contains { $0.key == log.key && $0.publicKey != nil }
  }

  /// The error for a log whose secret key is lost.
  ///
  /// - Parameter copying: the commands that continue under a new key.
  package static func lostKey(of text: String, copying: String) -> ToolError {
    ToolError(
      .refused, "\(text) cannot be written: it was made with other secrets than the store has now, as after a restore",
      hints: ["to go on under a new key, which its readers then need: \(copying)", keepingKeys])
  }

  /// How to write the logs of a lost store again.
  package static let keepingKeys =
    "only a backup with secrets keeps the keys: "
    + "`registry-admin restore --store FOLDER --resurrect --force FILE` makes a store of it that can write them"
    + " (with a registry, it asks for --beyond too)"

  /// The name of a log, or else its key, ready for a shell.
  package func word(for log: Hypercore) throws -> String {
    let name = try LogNames(store)[log.key].flatMap { $0.hasPrefix("-") ? nil : $0 }
    return SafeText.word(name ?? KeyIdentifier.encode(log.key))
  }

  private func confirming(_ log: Hypercore) throws -> String {
    "if no peer has more of it: `hc-log confirm\(option) \(try word(for: log))`"
  }
}
