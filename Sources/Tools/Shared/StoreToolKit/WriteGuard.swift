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
    let loss = try store.lostLength(of: log).map {
      "the log had \(counted($0, "block")) before, and now has \(log.length)"
    }
    let fetching = fetching ?? "hc-log replicate\(option) --peer KEY@ADDRESS \(name)"
    throw ToolError(
      .refused,
      "refusing to write to \(text ?? name), because peers may have newer "
        + "blocks, and writing would then fork the log permanently: "
        + (loss.map { "the store's database was replaced by an older one; \($0)" }
          ?? "the store comes from a backup or an older copy"),
      hints: ["`\(fetching)` fetches the newer blocks, after which you can write again", try confirming(log)])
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
          Messages.warning(
            "the log \(try word(for: log)) had \(counted(length, "block")) "
              + "before, but this store now has only \(log.length)")
          Messages.hint("another peer may have the rest; " + (try confirming(log)))
        } else if head < (log.fork, log.length) {
          try store.endDoubt(about: log)
          Messages.note("fetched newer blocks of \(try word(for: log)), so you can write to the log again")
        } else if try !Autobase.owns(log) {
          Messages.hint("the peers sent no newer blocks of \(try word(for: log)); " + (try confirming(log)))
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
      .refused,
      "\(text) cannot be written: the store no longer has the secret key with "
        + "which it was created, as can happen after a restore",
      hints: ["to continue under a new key, which you must then give to all readers: \(copying)", keepingKeys])
  }

  /// How to write the logs of a lost store again.
  package static let keepingKeys =
    "to keep the old keys, restore a backup that includes the secret keys: "
    + "`registry-admin restore --store FOLDER --resurrect --force FILE` (for a registry, also pass --beyond "
    + "LENGTH)"

  /// The name of a log, or else its key, ready for a shell.
  package func word(for log: Hypercore) throws -> String {
    let name = try LogNames(store)[log.key].flatMap { $0.hasPrefix("-") ? nil : $0 }
    return SafeText.word(name ?? KeyIdentifier.encode(log.key))
  }

  private func confirming(_ log: Hypercore) throws -> String {
    "if no peer has newer blocks, allow writing again with `hc-log confirm\(option) \(try word(for: log))`"
  }
}
