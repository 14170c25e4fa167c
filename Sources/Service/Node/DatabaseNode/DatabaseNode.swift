import Autobase
public import ByteCoding
import Corestore
import Glibc
import HypercoreCrypto
public import JSON
import NodeServer
import Pipelines
public import ProtomuxRPC
import Registry
package import RegistryClient
import RegistryNode
import Synchronization
public import Transport
@_exported public import TypedRecords

/// # DatabaseNode
///
/// A member of a database, in this process: the node of `rpc-serve`, on threads of its own. It stores, replicates, votes and signs
/// until ``stop()``. It catches no signal and prints nothing. The tools work on its folder while it runs.
///
/// ```swift
/// let node = try await DatabaseNode.start(.init(directory: "shop", join: token))
/// let orders = try await node.collection("order", of: Order.self)
/// try await orders.put(Order(id: 17, customer: "ann"), wait: .signed)
/// await node.stop()
/// ```
public final class DatabaseNode: DatabaseAccess, KnownDatabase {
  public struct Configuration: Sendable {
    /// The folder of the store, which is made if it is missing.
    public var directory: String
    /// The JSON text of a description, as for `registry-admin init --schema`.
    /// An empty store founds that database, unless it joins one; any other store must hold it.
    /// An empty store with neither founds a registry.
    public var schema: String?
    /// Whether to change the database's schema if ``schema`` adds to it, as `registry-admin schema set` does. The start then waits
    /// until that is signed, and new indexes are complete.
    public var migrates = false
    /// A token of ``DatabaseNode/invite(lifetime:votes:)`` or `registry-admin invite`. Later starts do not use it again.
    public var join: String?
    /// The handlers of operations, by the `NAME@VERSION` of their programs in the description.
    public var operations: [String: OperationHandler] = [:]
    /// Where callers and other members reach the node. Without an address, it dials the members that have one.
    public var listen: [TransportAddress] = []
    /// Nodes to stay connected to, beside the members that it learns of.
    public var peers: [PeerAddress] = []
    /// The keys of the callers that may write from outside this process.
    public var writers: Set<Fixed32> = []
    /// Whether a database that this start creates lets everybody read. An existing database keeps its setting.
    public var isPublic = false
    /// The name that all members see; by default that of the host.
    public var name: String?
    /// Gets the lines that `rpc-serve` would print, on any thread.
    public var onMessage: @Sendable (String) -> Void = { _ in }

    public init(directory: String, schema: String? = nil, join: String? = nil) {
      (self.directory, self.schema, self.join) = (directory, schema, join)
    }
  }

  /// Why a node does not start, where no other library has an error for it.
  public struct StartError: Error, CustomStringConvertible {
    public let description: String
  }

  /// Where others reach the node: one for each address of ``Configuration/listen``, with the port that it has got.
  public let addresses: [PeerAddress]

  package let jsonCalls = JSONCalls()
  let host: NodeHost
  /// Nil once the node stops.
  private let running: Mutex<(loop: TransportLoop, stopper: Int32)?>
  private let end: Task<Void, Never>
  private let own: OwnCalls

  /// How long a start waits to become a member, and for each signature of a migration.
  static let patience = Duration.seconds(60)

  private init(
    _ host: NodeHost, _ own: OwnCalls, _ addresses: [TransportAddress], _ loop: TransportLoop, stopper: Int32,
    end: Task<Void, Never>
  ) {
    (self.host, self.own, self.end) = (host, own, end)
    running = Mutex((loop, stopper))
    self.addresses = addresses.map { PeerAddress(publicKey: host.keyPair.publicKey, address: $0) }
  }

  deinit { signalEnd() }

  /// Starts a node. One that has joined returns when it is a member, so that it can write.
  public static func start(_ configuration: Configuration) async throws -> DatabaseNode {
    let description = try configuration.schema.map { schema in
      let bytes = Array(schema.utf8)
      return try Description(JSON(parsing: bytes), name: "schema", lines: SourceLines(bytes))
    }
    do { return try await start(configuration, NodeSetup(description)) } catch let
      mismatch as NodeSetup.Mismatch
    {
      let rest =
        mismatch.isOtherDatabase
        ? ", which is not the database that the schema describes"
        : " with a different schema; to change the schema, set the option "
          + "\"migrates\" to true, or run `registry-admin schema set`"
      throw StartError(description: "the store holds \(mismatch.found.name)\(rest)")
    }
  }

  private static func start(_ configuration: Configuration, _ setup: NodeSetup) async throws -> DatabaseNode {
    let node: DatabaseNode = try await withCheckedThrowingContinuation { started in
      do {
        try WorkerThread.detach {
          do { try run(configuration, setup, started: { started.resume(returning: $0) }) } catch {
            started.resume(throwing: error)
          }
        }
      } catch { started.resume(throwing: error) }
    }
    do {
      if node.host.joined != nil { try await node.awaitMembership() }
      guard let description = setup.description else { return node }
      if configuration.migrates { try await node.migrate(to: description, setup) }
      try await setup.compare(with: Definition(text: node.answer(NodeMethod.describe.rawValue, [])))
      return node
    } catch {
      await node.stop()
      throw (error as? RPCError)?.orCancellation ?? error
    }
  }

  /// The life of the node's first thread.
  private static func run(_ options: Configuration, _ setup: NodeSetup, started: (DatabaseNode) -> Void) throws {
    var configuration = NodeConfiguration()
    configuration.programs = { _ in HandlerPrograms(options.operations) }
    (configuration.addresses, configuration.peers) = (options.listen, options.peers)
    configuration.rights = Rights(RegistryRights(unnamedWriters: .none, writers: options.writers))
    if let text = options.name {
      guard let name = NodeName(text) else { throw StartError(description: "\(text) is not a valid name for a node") }
      configuration.driver.name = name
    }
    try prepareStore(options, setup)
    let reporter = Reporter(isVerbose: false, isJSON: false) { message in
      switch message {
      case .bare(let text), .note(let text), .warning(let text), .error(let text): options.onMessage(text)
      case .hint, .json: break
      }
    }
    let host = try NodeHost(
      Corestore(directory: options.directory), directory: options.directory, configuration, reporter)
    var ends: [Int32] = [0, 0]
    guard socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &ends) == 0 else {
      throw StartError(description: "cannot open a socket: \(String(cString: strerror(errno)))")
    }
    defer { close(ends[0]) }
    let (ended, sink) = AsyncStream<Never>.makeStream()
    defer { sink.finish() }
    do {
      let loop = try TransportLoop.start()
      let own = OwnCalls()
      let server = try NodeServer(host, extra: own, keyPair: host.keyPair, configuration, reporter, on: loop)
      weak var running: DatabaseNode?
      _ = server.serve(until: ends[0]) {
        let node = DatabaseNode(
          host, own, server.addresses, loop, stopper: ends[1], end: Task { for await _ in ended {} })
        running = node
        started(node)
      } ending: {
        running?.signalEnd()
        if let refusal = host.refusal { reporter.problem("\(refusal)") }
      }
    } catch {
      close(ends[1])
      throw error
    }
  }

  private static func prepareStore(_ options: Configuration, _ setup: NodeSetup) throws {
    let invitation = try options.join.map { try Invitation(token: $0) }
    let node = try RegistryNode(
      Corestore(directory: options.directory), bootstrap: invitation?.registry,
      founding: invitation == nil ? setup.founding : nil, privacy: options.isPublic ? .public : .private,
      programs: HandlerPrograms(options.operations))
    if let invitation { try Joining(invitation).perform(for: node) }
    let found = node.base.info.members > 0 ? try? node.records.definition() : nil
    guard let found else { return }
    do { try setup.compare(with: found) } catch {
      guard options.migrates, !error.isOtherDatabase else { throw error }
    }
  }

  /// Waits until the node has been added, and has the signed schema. A member that was removed since starts, too.
  private func awaitMembership() async throws {
    let (turns, sink) = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))
    onLoop { [host] in
      host.onTick = {
        let node = host.node
        guard let key = node.localKey, let member = try? node.base.reading({ try node.base.member(key) }),
          member.isRemoved || node.base.isWritable,
          let view = try? node.base.view(RegistryView.name), view.signedLength > 0 || view.length == 0
        else { return }
        sink.yield()
      }
      host.onTick?()
    }
    let timer = Task {
      try await Task.sleep(for: Self.patience)
      sink.finish()
    }
    defer {
      timer.cancel()
      onLoop { [host] in host.onTick = nil }
    }
    for await _ in turns { return }
    try Task.checkCancellation()
    throw await timeout("the node is not a member yet")
  }

  func timeout(_ text: String) async -> StartError {
    let waits = try? await call(NodeMethod.nodeStatus.rawValue)["waits"]?.string
    return StartError(description: "\(text); it waits for \(waits ?? "an unknown reason")")
  }

  @discardableResult
  public func call(_ method: String, json request: JSON = [:]) async throws -> JSON {
    try await ClientOptions().call(method, json: request, wait: .auto) {
      try await jsonCalls.call($0, request, to: Target(node: self))
    }
  }

  /// - Throws: the refusal of the write, or one with the code `NOT_SIGNED` after 30 seconds. The write is stored then, and may
  ///   still be signed.
  public func waitUntilSigned(_ reply: JSON) async throws(RPCError) {
    let (method, request) = RegistryClient.call(awaiting: reply)
    _ = try await answer(method, request)
  }

  /// Ends the connections and closes the store. Calls that wait for signatures fail, and so do later calls.
  public func stop() async {
    signalEnd()
    await end.value
  }

  private func signalEnd() { if let stopper = running.withLock({ $0.take() })?.stopper { close(stopper) } }

  /// - Returns: false if the node has stopped. Else the loop runs `body` before it hears of the end.
  @discardableResult
  private func onLoop(_ body: @escaping @Sendable () -> Void) -> Bool {
    running.withLock { $0?.loop.execute(body) != nil }
  }

  private struct Target: CallTarget {
    let node: DatabaseNode

    func answer(_ method: String, _ request: [UInt8]) async throws(RPCError) -> [UInt8] {
      try await node.answer(method, request)
    }
  }

  private func answer(_ method: String, _ value: [UInt8]) async throws(RPCError) -> [UInt8] {
    try await answer(RegistryService.Call(right: .admin, method: method, value: value))
  }

  /// A call that is cancelled before its turn does nothing.
  func answer(_ call: RegistryService.Call) async throws(RPCError) -> [UInt8] {
    guard !Task.isCancelled else { throw .cancelled }
    let (results, sink) = AsyncStream<RequestScheduler.Answer>.makeStream()
    let isAbandoned = Shared(false)
    var call = call
    (call.state, call.isAbandoned) = (CallState(), { isAbandoned.value.withLock { $0 } })
    own.count.add(1, ordering: .sequentiallyConsistent)
    defer { own.count.subtract(1, ordering: .sequentiallyConsistent) }
    if !onLoop({ [call, host] in host.ask(call) { sink.yield($0) } }) { sink.yield(.failure(.stopping)) }
    for await result in results { return try call.result(of: result).get() }
    isAbandoned.value.withLock { $0 = true }
    throw .cancelled
  }
}

/// A value that a task and the node's thread both use.
final class Shared<Value: Sendable>: Sendable {
  let value: Mutex<Value>

  init(_ value: Value) { self.value = Mutex(value) }
}

/// Makes the server wait at its end for the calls of this process, which no connection stands for.
private final class OwnCalls: ExtraMethods {
  let count = Atomic(0)

  var unfinishedCount: Int { count.load(ordering: .sequentiallyConsistent) }
  func answer(_ call: RPCCall) -> RPCOutcome? { nil }
  func stop() {}
}
