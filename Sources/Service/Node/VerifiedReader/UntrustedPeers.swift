import Autobase
import Basics
import ByteCoding
import Corestore
import HypercoreCrypto
import ProtomuxRPC
import RegistryCalls
import RegistryClient
import RegistryNode
import Replication
import Transport

/// The nodes that a reader consults without trusting them. It asks them to prove their signed state, and replicates
/// logs into an in-memory store when the proofs are missing or not enough.
final class UntrustedPeers {
  struct Answer: Sendable {
    let server: PeerAddress
    /// Nil from a node of another program.
    let reply: StateReply?
  }

  /// How long to wait for blocks, which perhaps no peer has.
  private static let blockTimeoutMilliseconds = TimeScale.scaled(UInt64(2_000))

  private let connections: ConnectionPool
  private let store: Corestore
  private let replicator: StoreReplicator
  private var lines: [NodeConnection]

  init(_ servers: [PeerAddress], over connections: ConnectionPool) throws {
    (self.connections, store) = (connections, try Corestore.inMemory())
    var settings = StoreReplicationSettings()
    settings.core.uploads = false
    replicator = StoreReplicator(store: store, settings: settings)
    lines = connections.perform {
      servers.map { connections.line(to: $0, persists: servers.count == 1, acceptsAnyKey: $0.lacksKey) }
    }
  }

  deinit {
    nonisolated(unsafe) let replicator = replicator
    connections.loop.execute { [connections] in connections.leave(replicator) }
  }

  /// Asks all nodes to prove their state, and returns the answers that arrive. Throws if there are none.
  func ask() throws -> [Answer] {
    let results = connections.survey(isUseful: { (try? $0.get()) != nil }) { [self] in
      // Redial closed connections, but do not wait again for a node that was never reached.
      lines = lines.map { if case .ended = $0.state { connections.line(to: $0.server) } else { $0 } }
      return lines.map(ask)
    }
    let answers = results.compactMap { try? $0?.get() }
    if !answers.isEmpty { return answers }
    var failures: [any Error] = []
    for case .failure(let error)? in results { failures.append(error) }
    // A refusal will come from every node, so a node that is down must not hide it.
    if let failure = failures.first(where: { $0 is NodeClient.Refusal }) ?? failures.first { throw failure }
    throw ReadFailure.noNodeAnswers(milliseconds: connections.timeoutMilliseconds)
  }

  private func ask(_ line: NodeConnection) -> () -> Result<Answer, any Error>? {
    connections.loop.assertOnThread()
    let method = NodeMethod.proveState.rawValue
    let reply = line.call(method, timeoutMilliseconds: connections.timeoutMilliseconds)
    return { [connections] in
      let server = line.server
      if case .unreachable(let reason) = line.state { return .failure(NodeClient.NoAnswer.unreachable(reason)) }
      switch reply() {
      case nil: return nil
      case .success(let bytes): return .success(Answer(server: server, reply: try? StateReply(decoding: bytes)))
      case .failure(let error) where FailureCode(error.cause?.code) == .notAuthorized:
        return .failure(NodeClient.Refusal(server: server, caller: connections.keyPair, method: method, error: error))
      case .failure(let error) where line.isOver || error.code == .timeoutExceeded:
        return .failure(NodeClient.NoAnswer.silent(server, error))
      case .failure: return .success(Answer(server: server, reply: nil))
      }
    }
  }

  /// Runs `body` on the logs, fetches the blocks that it lacked, and repeats until it lacks none or no more arrive.
  ///
  /// - Parameter body: returns a result, and whether the result is final even though blocks are missing.
  func read<R>(
    base: Fixed32, encryptionKey: Fixed32?, _ body: @escaping (inout WriterLogs?) throws -> (result: R?, isFinal: Bool)
  ) throws -> R? {
    var (result, last) = (R?.none, [Fixed32: Set<UInt64>]?.none)
    func attempt() throws -> [Fixed32: Set<UInt64>]? {
      connections.loop.assertOnThread()
      for line in lines { line.replicate(replicator) }
      var logs = Optional(WriterLogs(store, base: base, encryptionKey: encryptionKey))
      let outcome = try body(&logs)
      result = outcome.result
      let missing = try (outcome.isFinal ? [:] : logs?.missing ?? [:]).filter { try fetch($1, of: $0) }
      return missing == last ? nil : missing
    }
    while let missing = try connections.wait(within: Self.blockTimeoutMilliseconds, for: attempt), !missing.isEmpty {
      last = missing
    }
    return result
  }

  /// Requests blocks of a log, or its head if `blocks` is empty.
  ///
  /// - Returns: whether any peer may have the log. A peer that lacks a log closes its channel.
  private func fetch(_ blocks: Set<UInt64>, of key: Fixed32) throws -> Bool {
    let policy: DownloadPolicy = blocks.isEmpty ? .head : .ranges(blocks.sorted(by: >).map { $0..<$0 + 1 })
    let core = try replicator.core(discoveryKey(of: key)) ?? replicator.activate(store.get(key: key), policy: policy)
    core.downloadPolicy = policy
    replicator.flush()
    return !core.peers.isEmpty
  }
}
