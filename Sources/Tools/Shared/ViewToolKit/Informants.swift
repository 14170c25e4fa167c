import Autobase
import ByteCoding
import Corestore
import Dispatch
import Glibc
import Hypercore
import HypercoreCrypto
import ProtomuxRPC
import RegistryCalls
import RegistryNode
import Replication
import Synchronization
import ToolKit
import Transport
import TransportToolKit

/// The connections of a reader to nodes that it does not trust: it asks them where they are, and reads logs from those that
/// do not say. The store in memory and its replication belong to the event loop.
final class Informants: @unchecked Sendable {
  struct Answer: Sendable {
    let server: ServerArgument
    /// Nil from a node of another program, or of an earlier release.
    let reply: StateReply?
  }

  private struct Line: @unchecked Sendable {
    let server: ServerArgument
    let connection: Connection
    let client: RPCClient
    let stream: ReplicationStream
  }

  /// How long to wait for blocks that none may have.
  private static let patienceMilliseconds = TimeScale.scaled(UInt64(2_000))

  private let loop: TransportLoop
  private let store: Corestore
  private let replicator: StoreReplicator
  private let timeoutMilliseconds: UInt64
  private let keyPair: KeyPair
  private var lines: [Task<Result<Line, TransportError>, Never>] = []

  init(_ servers: [ServerArgument], on loop: TransportLoop, timeoutMilliseconds: UInt64) throws {
    (self.loop, self.timeoutMilliseconds, store) = (loop, timeoutMilliseconds, try Corestore.inMemory())
    (replicator, keyPair) = (StoreReplicator(store: store), try Identity.keyPair() ?? .random())
    var settings = TransportSettings(patienceMilliseconds: timeoutMilliseconds)
    if servers.count == 1 { settings.persistenceMilliseconds = timeoutMilliseconds }
    lines = servers.map { server in Task.detached { [self, settings] in await connect(to: server, settings) } }
  }

  func close() {
    for line in lines { Task.detached { try? await line.value.get().connection.execute { $0.close() } } }
  }

  private func connect(to server: ServerArgument, _ settings: TransportSettings) async -> Result<Line, TransportError> {
    let made = Mutex<Line?>(nil)
    do throws(TransportError) {
      _ = try await Connector.connect(
        on: loop, to: server.address, serverKey: server.key, keyPair: keyPair, settings: settings
      ) { [self] peer, connection in
        let (client, calls) = RPCClient.share(connection, serverKey: server.key)
        let logs = ReplicationPart(replicator, on: connection, with: peer)
        let line = Line(server: server, connection: connection, client: client, stream: logs.stream)
        made.withLock { $0 = line }
        return ConnectionRouter([calls, logs])
      }
    } catch {
      // The refusal of a wrong key names the right one.
      guard server.lacksKey, case .secureStream(.unexpectedRemoteKey(_, let key)) = error else {
        return .failure(error)
      }
      return await connect(to: ServerArgument(PeerAddress(publicKey: key, address: server.address)), settings)
    }
    return made.withLock { $0.map(Result.success) ?? .failure(.closed) }
  }

  /// The answers of those that can be reached, which is at least one.
  func ask() throws(ToolError) -> [Answer] {
    let results = Shared(Mutex([Result<Answer, ToolError>?](repeating: nil, count: lines.count)))
    let finished = DispatchSemaphore(value: 0)
    for (index, line) in lines.enumerated() {
      Task.detached { [self] in
        let result = await answer(on: line.value)
        results.value.withLock { $0[index] = result }
        finished.signal()
      }
    }
    func answers() -> [Answer] { results.value.withLock { $0 }.compactMap { try? $0?.get() } }
    let start = DispatchTime.now()
    var deadline = start + .milliseconds(Int(clamping: timeoutMilliseconds))
    for _ in lines {
      guard finished.wait(timeout: deadline) == .success else { break }
      if !answers().isEmpty { deadline = min(deadline, .grace(forAnswersSince: start)) }
    }
    if !answers().isEmpty { return answers() }
    for case .failure(let error)? in results.value.withLock({ $0 }) { throw error }
    throw ToolError(.temporary, "no node answered within \(timeoutMilliseconds) ms")
  }

  private func answer(on line: Result<Line, TransportError>) async -> Result<Answer, ToolError> {
    guard case .success(let line) = line else {
      return line.mapError(ToolError.init).map { Answer(server: $0.server, reply: nil) }
    }
    do throws(RPCError) {
      let bytes = try await line.client.call(
        NodeMethod.proveState.rawValue, [], timeoutMilliseconds: timeoutMilliseconds)
      return .success(Answer(server: line.server, reply: try? StateReply(decoding: bytes)))
    } catch {
      if FailureCode(error.cause?.code) == .notAuthorized {
        return .failure(.notAuthorized(keyPair, at: line.server.place, error.cause?.message ?? ""))
      }
      let isClosed = await withCheckedContinuation { result in
        loop.execute { result.resume(returning: line.stream.isClosed) }
      }
      guard isClosed || error.code == .timeoutExceeded else { return .success(Answer(server: line.server, reply: nil)) }
      return .failure(ToolError(.temporary, "\(line.server.place) does not answer: \(error.message)"))
    }
  }

  /// Reads logs, and fetches what was missing for that, until nothing is or nothing more arrives.
  ///
  /// - Parameter body: runs on the event loop, and says whether its result is final.
  func read<R>(_ body: @escaping (inout WriterLogs?) throws -> (result: R, isFinal: Bool)) throws -> R {
    nonisolated(unsafe) let body = body
    var (last, end) = ([Fixed32: Set<UInt64>](), UInt64.max)
    while true {
      nonisolated(unsafe) var outcome: Result<(result: R, missing: [Fixed32: Set<UInt64>]), any Error>?
      let done = DispatchSemaphore(value: 0)
      loop.execute { [self] in
        outcome = Result {
          var logs = Optional(WriterLogs(store))
          let (result, isFinal) = try body(&logs)
          var missing = isFinal ? [:] : logs?.missing ?? [:]
          for (key, blocks) in missing {
            let log = try replicator.core(discoveryKey(of: key))?.log ?? store.get(key: key)
            replicator.activate(log, policy: blocks.isEmpty ? .head : .ranges(blocks.sorted(by: >).map { $0..<$0 + 1 }))
          }
          replicator.flush()
          // A peer closes the channel of a log that it lacks.
          missing = missing.filter { replicator.core(discoveryKey(of: $0.key))?.status.peers.isEmpty == false }
          return (result, missing)
        }
        done.signal()
      }
      done.wait()
      guard let (result, missing) = try outcome?.get() else { continue }
      if missing != last { (last, end) = (missing, TransportLoop.now + Self.patienceMilliseconds) }
      if missing.isEmpty || TransportLoop.now >= end { return result }
      usleep(5_000)
    }
  }
}
