package import ByteCoding
import Corestore
import Glibc
package import HypercoreCrypto
package import JSON
import ProtomuxRPC
package import Registry
package import RegistryNode
import RegistryToolKit
package import Replication
import Synchronization
package import ToolKit
import Transport
package import TransportToolKit
package import ViewToolKit

/// Calls one of several nodes of a registry, and the next one when that is gone.
package final class NodeLink {
  /// A node has answered a call with an error.
  package struct Failure: ToolErrorConvertible {
    package let code: FailureCode?
    /// In the node's words.
    package let reason: String
    package let toolError: ToolError
  }

  /// How to reach nodes, and what to expect of them.
  package struct Options: @unchecked Sendable {
    package let dht: DHTOptions
    package let timeoutMilliseconds: UInt64
    /// The key of the view, if the user does not take a node's word for it.
    package let view: Fixed32?

    package init(dht: DHTOptions, timeoutMilliseconds: UInt64, view: Fixed32? = nil) {
      (self.dht, self.timeoutMilliseconds, self.view) = (dht, timeoutMilliseconds, view)
    }

    package func forReading(_ servers: [ServerArgument]) -> RemoteRegistry.Options {
      var options = RemoteRegistry.Options(servers, dht, timeoutMilliseconds: timeoutMilliseconds)
      options.awaitsSignatures = true
      return options
    }
  }

  package let servers: [ServerArgument]
  package let options: Options
  /// Serves drives on each connection. It belongs to the event loop from the first call on.
  package var replicator: StoreReplicator? { didSet { close() } }
  /// Increases when another connection is made, whose node may not have heard of the earlier calls.
  package private(set) var connectionCount = 0

  private let keyPair: KeyPair
  private let loop: TransportLoop
  /// Keeps the address of the store's own node valid.
  private let socket: StoreSocket?
  /// Whether to try again a connection that only timed out.
  private let persists: Bool
  private var position = 0
  private var client: RPCClient?

  package init(
    _ servers: [ServerArgument], _ options: Options, as keyPair: KeyPair? = nil, socket: StoreSocket? = nil,
    persists: Bool = true
  ) throws {
    (self.servers, self.socket, self.options) = (servers, socket, options)
    self.keyPair = try keyPair ?? Identity.keyPair() ?? .random()
    self.persists = persists && servers.count == 1
    loop = try .forTool()
    try loop.find(servers, in: options.dht)
  }

  deinit {
    close()
    waiting { [loop] in await loop.shutdown() }
  }

  package var server: ServerArgument { servers[position % servers.count] }
  package var timeoutMilliseconds: UInt64 { options.timeoutMilliseconds }
  package var isOfStore: Bool { socket != nil }
  /// The node, for messages.
  package var place: String { isOfStore ? "the node of this store" : server.place }

  private func close() { client.take()?.close() }

  /// Leaves the node for the next one.
  package func moveOn() {
    close()
    position += 1
  }

  /// Makes a call that may be made twice.
  ///
  /// - Throws: ``Failure``, or a ``ToolError`` when no node answers.
  package func call(_ method: String, _ request: [UInt8] = []) throws -> [UInt8] {
    var problems: [ToolError] = []
    repeat {
      do { return try attempt(method, request) } catch let error as ToolError {
        problems.append(error)
        moveOn()
        if servers.count > 1 { Messages.warning(error.message) }
      }
    } while problems.count < servers.count
    throw problems.first { $0.status == .temporary } ?? problems[0]
  }

  private func attempt(_ method: String, _ request: [UInt8]) throws -> [UInt8] {
    let client = try client ?? connect()
    self.client = client
    let result: Result<[UInt8], RPCError> = waiting { [timeoutMilliseconds] in
      do throws(RPCError) {
        return .success(try await client.call(method, request, timeoutMilliseconds: timeoutMilliseconds))
      } catch { return .failure(error) }
    }
    do { return try result.get() } catch {
      guard ![.timeoutExceeded, .channelClosed, .channelDestroyed].contains(error.code) else {
        throw ToolError(.temporary, "\(place) does not answer: \(error.message)")
      }
      throw failure(error, method)
    }
  }

  private func connect() throws(ToolError) -> RPCClient {
    var settings = TransportSettings(patienceMilliseconds: timeoutMilliseconds)
    if persists { settings.persistenceMilliseconds = timeoutMilliseconds }
    let made = Mutex<RPCClient?>(nil)
    // The connection keeps the function below, and must not keep this object, which ends the loop.
    nonisolated(unsafe) let replicator = replicator
    let problem: TransportError? = waiting { [loop, keyPair, server, settings] in
      do throws(TransportError) {
        _ = try await Connector.connect(
          on: loop, to: server.address, serverKey: server.key, keyPair: keyPair, settings: settings
        ) { peer, connection in
          let (client, calls) = RPCClient.share(connection, serverKey: server.key)
          made.withLock { $0 = client }
          return ConnectionRouter(
            [calls] + (replicator.map { [ReplicationPart($0, on: connection, with: peer)] } ?? []))
        }
        return nil
      } catch { return error }
    }
    guard let client = made.withLock({ $0.take() }) else { throw ToolError(problem ?? .closed) }
    connectionCount += 1
    return client
  }

  private func failure(_ error: RPCError, _ method: String) -> Failure {
    let code = FailureCode(error.cause?.code ?? error.code?.rawValue)
    let status = code.flatMap { ExitStatus(rawValue: $0.kind.rawValue) } ?? .integrity
    var problem = ToolError(status, "\(place) refuses \(method): \(error.cause?.message ?? error.message)")
    switch code {
    case .notAuthorized: problem = .notAuthorized(keyPair, at: place, error.cause?.message ?? "")
    case .unknownMethod:
      problem = ToolError(
        .incompatible, "\(place) does not know \(method)",
        hint: "versions need nodes of 0.2.0 or later, and the address at which they listen for peers")
    case .noDrives:
      problem = ToolError(
        .refused, "\(place) keeps no files: it runs without --drives",
        hint: "start it with --drives, or use another node")
    case .otherSchema: problem.status = .negative
    default: break
    }
    return Failure(code: code, reason: error.cause?.message ?? error.message, toolError: problem)
  }

  // MARK: Calls

  package func status() throws -> Status { try Status(decoding: call("status")) }

  package func nodeStatus() throws -> JSON { try JSON(parsing: call("node-status")) }

  /// What the node waits for, as a hint; none if it does not say.
  package func waits() -> [String] {
    guard let status = try? nodeStatus() else { return [] }
    let texts = ((status["problems"]?.array ?? []) + (status["waiting"]?.array ?? [])).compactMap { $0["text"]?.string }
    var names = NamesByKey()
    for node in LiveStatus(status).nodes ?? [] { node.name.map { names.add($0, for: [node.key]) } }
    var seen: Set<String> = []
    return texts.filter { seen.insert($0).inserted }.prefix(4).map { "\(place) reports: " + names.beside($0) }
  }

  /// Has an operation stored, and returns its ticket.
  package func submit(_ operation: ModelOperation) throws -> [UInt8] {
    // A member that has just joined is in doubt until other nodes have passed on its card.
    let end = TransportLoop.now + 3 * CardExchange.Settings().renewalMilliseconds
    while true {
      do { return try call(ModelOperation.method, operation.encoded()) } catch let failure as Failure
        where failure.code == .memberInDoubt && TransportLoop.now < end
      { usleep(50_000) }
    }
  }

  /// Has an operation carried out and signed.
  ///
  /// - Returns: false when another change came first.
  package func carryOut(_ operation: ModelOperation, _ text: String) throws -> Bool {
    try signing(text) { _ = try call("outcome", submit(operation)) }
  }

  /// Deletes an entry with its versions, and waits until that is signed.
  package func deleteModel(_ name: String) throws {
    _ = try signing("the deletion") {
      _ = try call("delete-entry", EntryName(name).encoded())
      // Another node would not know which write to wait for.
      _ = try call(RegistryMethod.waitSigned, call("status"))
    }
  }

  /// Runs calls that write and wait for signatures, and says what is known when they do not come.
  private func signing(_ text: String, _ body: () throws -> Void) throws -> Bool {
    func unsigned(_ cause: String) -> ToolError {
      ToolError(
        .temporary, "\(text) is not signed, and may still take effect: \(cause)",
        hints: waits() + ["the same command finds that out, and does what is left"])
    }
    do { try body() } catch let failure as Failure where failure.code == .conditionFailed {
      return false
    } catch let failure as Failure where failure.code == .notSigned {
      throw unsigned("it waits for a majority of the indexers")
    } catch let error as ToolError where error.status == .temporary {
      // A node that waits for signatures answers nothing, but can still say why.
      throw unsigned(waits().isEmpty ? error.message : "it waits for a majority of the indexers")
    }
    return true
  }
}
