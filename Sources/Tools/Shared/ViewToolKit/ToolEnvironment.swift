package import ByteCoding
import Glibc
package import HypercoreCrypto
package import RegistryClient
import ToolKit
package import Transport
package import TransportToolKit
package import VerifiedReader

/// Gives a reader the user's identity, DHT and files of seen states, and prints what happens.
package struct ToolEnvironment: ReaderEnvironment {
  private let dht: DHTOptions
  private let isVerbose: Bool
  private let defaultKeyPair: () -> KeyPair?

  /// - Parameter defaultKeyPair: gives the key to prove when the user has named no identity; nil for a random one.
  package init(_ dht: DHTOptions, isVerbose: Bool = false, defaultKeyPair: @escaping () -> KeyPair? = { nil }) {
    (self.dht, self.isVerbose, self.defaultKeyPair) = (dht, isVerbose, defaultKeyPair)
  }

  package func connect(timeoutMilliseconds: UInt64) throws -> ConnectionPool {
    try ConnectionPool(
      as: Identity.keyPair() ?? defaultKeyPair() ?? .random(), timeoutMilliseconds: timeoutMilliseconds)
  }

  package func prepare(_ loop: TransportLoop, for servers: [PeerAddress]) throws {
    try loop.find(servers.map { ServerArgument($0) }, in: dht)
  }

  package func announcers(of log: Fixed32, over nodes: ConnectionPool, persists: Bool) throws -> [PeerAddress] {
    try nodes.loop.announcers(of: log, in: dht, timeoutMilliseconds: nodes.timeoutMilliseconds, persists: persists).map(
      \.peer)
  }

  package func report(_ event: ReadEvent) {
    func note(_ text: @autoclosure () -> String) { if isVerbose { Messages.note(text()) } }
    switch event {
    case .failover(let reason): Messages.warning(reason.toolError.message)
    case .logsOfIndexersMissing:
      Messages.warning(
        "the answer may be stale: cannot check whether the indexers have "
          + "changed, because the nodes lack the logs of most indexers")
    case .twoClusters(let other):
      Messages.warning(
        "two separate clusters claim to be this database: one of them was restored "
          + "from a backup, or has replaced its indexers by force")
      Messages.hint(
        "ask an operator which cluster is right; to switch to the other cluster, "
          + "read once with --system \(KeyIdentifier.encode(other))"
      )
    case .unproven(let node):
      Messages.warning(
        "cannot verify that these nodes belong to the registry, because they do not run hypertools")
      Messages.hint("to trust one of these nodes, give its address with its key: \(node)")
    case .connected(let peer): note("connected to \(peer)")
    case .opened(let length): note("the view has \(counted(length, "block"))")
    case .fetched(let index, let count): note("fetched block \(index), \(count) bytes")
    case .finished(let length, let blocks, let bytes):
      note("fetched \(blocks) of \(counted(length, "block")), \(bytes) bytes")
    }
  }

  // MARK: Seen states

  private static var folder: String? {
    (System.baseFolder("XDG_STATE_HOME") ?? System.environment("HOME").map { $0 + "/.local/state" }).map {
      $0 + "/hypertools/seen"
    }
  }

  static func path(_ key: Fixed32) -> String? { folder.map { $0 + "/" + KeyIdentifier.encode(key) } }

  package func seenState(of key: Fixed32) throws -> SeenState? {
    guard let path = Self.path(key), access(path, F_OK) == 0 else { return nil }
    var reader = try RecordReader(path: path, framing: .whole, isReplaceable: true)
    guard let state = try? SeenState(decoding: reader.next() ?? []) else {
      throw ToolError(
        .integrity, "\(path) is damaged",
        hint: "remove the file; it holds no data, only a note of the signed state that was last read on this machine")
    }
    return state
  }

  /// A reader that cannot write still reads, and is told what it lacks.
  package func remember(_ state: SeenState, of key: Fixed32) {
    guard let folder = Self.folder, let path = Self.path(key) else {
      if state.core != nil {
        Messages.warning(
          "cannot save which state of the database was read, because neither HOME nor XDG_STATE_HOME is "
            + "set; the next read will not notice if a node answers with an older state")
      }
      return
    }
    // Never a home folder.
    let parts = folder.split(separator: "/", omittingEmptySubsequences: false)
    for depth in System.baseFolder("XDG_STATE_HOME") == nil ? [3, 2, 1, 0] : [2, 1, 0] {
      mkdir(parts.dropLast(depth).joined(separator: "/"), 0o700)
    }
    do {
      let file = try AtomicFile(path, mode: 0o600)
      try file.output.write(state.encoded())
      try file.commit()
    } catch {
      Messages.warning(
        "cannot save which state of the database was read, so the next read will not "
          + "notice if a node answers with an older state: \(error.message)")
    }
  }
}
