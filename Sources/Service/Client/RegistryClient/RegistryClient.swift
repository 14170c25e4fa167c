public import ByteCoding
public import HypercoreCrypto
public import JSON
public import ProtomuxRPC
public import RegistryCalls
public import Transport

/// A connection to a node of a registry, or of another database.
///
/// Without a majority, a write of records throws ``AcceptedWrite``, and a read of records throws ``UnconfirmedRead``. Any other
/// failure is an `RPCError`: that of the server, for example with the code `NOT_AUTHORIZED`, or `timeoutExceeded` and
/// `channelClosed`, after which it is unknown whether the call was carried out. That is unknown, too, when they end because
/// their task is cancelled. The error's `kind` tells these apart.
///
/// # RegistryClient
///
/// Calls the methods of a registry that `rpc-serve` serves, with the types of ``Registry``.
///
/// ```swift
/// let registry = try await RegistryClient.connect(to: PeerAddress("KEY@registry.example:7000")!)
/// for try await entry in registry.entries(ListRequest(owner: "me")) { print(entry.name) }
/// ```
public struct RegistryClient: Sendable {
  /// The connection, for calls of other methods. With several nodes it is the first one made, and does not fail over.
  public let connection: RPCClient

  package private(set) var options = ClientOptions()
  package let jsonCalls = JSONCalls()
  private var failover: FailoverCaller?
  private var target: any CallTarget { failover ?? connection }

  /// Makes a client on an existing connection.
  public init(_ connection: RPCClient) { self.connection = connection }

  /// Connects to a node.
  ///
  /// - Parameter keyPair: proves who calls. A node accepts changes only from callers that its operator has named, with
  ///   `rpc-serve --allow-write`.
  public static func connect(
    to node: PeerAddress, keyPair: KeyPair = .random(), on loop: TransportLoop = .shared
  ) async throws(TransportError) -> RegistryClient {
    RegistryClient(try await RPCClient.connect(on: loop, to: node.address, serverKey: node.publicKey, keyPair: keyPair))
  }

  /// Connects to the first reachable one of several nodes of a database. The client then reconnects and fails over by
  /// itself, and retries each call that is safe to repeat (docs/reference/consistency.md, "Retries").
  ///
  /// - Parameter timeoutMilliseconds: how long a call may take, with all its attempts.
  /// - Throws: the error of the first node, if none can be reached.
  public static func connect(
    toAnyOf nodes: [PeerAddress], keyPair: KeyPair = .random(), timeoutMilliseconds: UInt64 = 60_000,
    on loop: TransportLoop = .shared
  ) async throws(TransportError) -> RegistryClient {
    // The bound keeps deadlines from overflowing.
    let timeout = min(timeoutMilliseconds, 1 << 40)
    let dialTime = min(FailoverCaller.attemptMilliseconds, max(1, timeout / UInt64(max(1, nodes.count))))
    let connections = ServerConnections(nodes, keyPair: keyPair, dialMilliseconds: dialTime, on: loop)
    var client = RegistryClient(try await connections.connectToAny())
    client.failover = FailoverCaller(connections, schema: client.jsonCalls, timeoutMilliseconds: timeout)
    return client
  }

  /// A client for one write and the wait for its signature, which must not depend on earlier writes at a lost node.
  package func isolatingWrites() -> RegistryClient {
    var client = self
    client.failover = failover?.isolated()
    return client
  }

  /// A client on the same connection whose reads have this consistency.
  public func reading(_ consistency: Consistency) -> RegistryClient {
    var client = self
    client.options.consistency = consistency
    return client
  }

  /// A client on the same connection whose writes count once: the same write with the same key, at any node, has no further effect.
  ///
  /// - Parameters:
  ///   - onReplay: called before a write returns or throws the outcome of an earlier attempt.
  ///   - onExpectedRefusal: called before a write returns that a node without a majority has stored although its own records
  ///     refuse it. Such a node stores the write because the final order decides.
  public func once(
    _ key: String, onReplay: @escaping @Sendable () -> Void = {}, onExpectedRefusal: (@Sendable () -> Void)? = nil
  ) -> RegistryClient {
    var client = self
    client.options.once = (key, onReplay)
    if let onExpectedRefusal { client.options.onExpectedRefusal = onExpectedRefusal }
    return client
  }

  /// Adds an entry, or replaces the one with its name.
  public func put(_ entry: Entry, wait: WriteWait = .auto) async throws {
    try await write("put-entry", entry.encoded(), wait)
  }

  /// Puts an entry unless the registry holds exactly that entry already.
  public func ensure(_ entry: Entry, wait: WriteWait = .auto) async throws {
    try await write("ensure-entry", entry.encoded(), wait)
  }

  /// Deletes the entry with a name, if there is one.
  public func delete(_ name: String, wait: WriteWait = .auto) async throws {
    try await write("delete-entry", EntryName(name).encoded(), wait)
  }

  /// Gives an entry another name. It has no effect if another node takes that name first.
  public func rename(_ name: String, to newName: String, wait: WriteWait = .auto) async throws {
    try await write("rename-entry", Renaming(name, to: newName).encoded(), wait)
  }

  /// Returns when all that the node has stored so far is final and signed. No later write, at any node, can then come
  /// before it in the order. A client of several nodes waits for each node that has stored one of its writes.
  ///
  /// - Throws: also an error with the code `NOT_SIGNED` when that takes the node longer than 30 seconds.
  public func waitUntilSigned() async throws(RPCError) { try await waitUntilSigned(.null) }

  /// The entry with a name; nil when there is none.
  public func get(_ name: String) async throws -> Entry? {
    try await read("get-entry", EntryName(name)) { (result: EntryResult) in result.entry }
  }

  /// The entry of a drive; nil when there is none.
  public func get(driveKey: Fixed32) async throws -> Entry? {
    try await read("get-entry-by-drive-key", DriveKey(driveKey)) { (result: EntryResult) in result.entry }
  }

  /// One page of entries.
  public func list(_ request: ListRequest = ListRequest()) async throws -> ListResponse {
    try await read("list-entries", request) { (page: ListResponse) in page }
  }

  /// All entries that a request selects, from one state. They are fetched page by page.
  public func entries(_ request: ListRequest = ListRequest()) -> Entries { Entries(client: self, request: request) }

  /// The state of the node and its registry.
  public func status() async throws(RPCError) -> Status {
    let consistency = options.consistency == .current ? .local : options.consistency
    return try decode(await target.answer(CallOptions(consistency).method("status"), []), Status.self)
  }

  /// Lets the node with this local key write. Needs the right `admin`.
  public func addWriter(_ key: Fixed32) async throws(RPCError) {
    _ = try await target.answer("add-writer", WriterKey(key).encoded())
  }

  /// Takes the right to write from the node with this local key. Needs the right `admin`.
  public func removeWriter(_ key: Fixed32) async throws(RPCError) {
    _ = try await target.answer("remove-writer", WriterKey(key).encoded())
  }

  /// Adds a writer; with `force` even if its view has diverged, or too few indexers would be up to sign.
  public func addWriter(_ key: Fixed32, force: Bool) async throws(RPCError) {
    _ = try await target.answer("add-writer", MemberRequest(key, isForced: force).encoded())
  }

  /// Removes a writer; with `force` even if it has the last replica of a version, or too few indexers would be up to sign.
  public func removeWriter(_ key: Fixed32, force: Bool) async throws(RPCError) {
    _ = try await target.answer("remove-writer", MemberRequest(key, isForced: force).encoded())
  }

  /// Calls a method with JSON, such as `get-order` of a database of your own. A binary one is translated.
  ///
  /// - Returns: the reply; null when there is none.
  @discardableResult
  public func call(_ method: String, json request: JSON = [:]) async throws -> JSON {
    // Only the schema tells a plain put, which may be repeated, from a program's operation.
    if let failover, jsonCalls.definition == nil, Repeatability(method, []) == .never {
      do { try await jsonCalls.describe(failover) } catch { if error.kind == .unavailable { throw error } }
    }
    return try await options.call(method, json: request, wait: .auto) {
      try await jsonCalls.call($0, request, to: target)
    }
  }

  /// Returns when a write is final and holds.
  ///
  /// - Parameter reply: what the write has returned, or the ticket of its ``AcceptedWrite``. Any node knows a ticket; for null, ask the same one.
  /// - Throws: the refusal, such as one with the code `CONDITION_FAILED`, or `NOT_SIGNED` after 30 seconds.
  public func waitUntilSigned(_ reply: JSON) async throws(RPCError) {
    let (method, request) = Self.call(awaiting: reply)
    if let failover { return _ = try await failover.answer(method, request) }
    _ = try await connection.callUnlessCancelled(method, request, timeoutMilliseconds: 60_000)
  }

  /// The call that a node answers when the write with this reply is final.
  package static func call(awaiting reply: JSON) -> (method: String, request: [UInt8]) {
    reply.isNull || Decision(reply) != nil
      ? (NodeMethod.waitSigned.rawValue, []) : (NodeMethod.outcome.rawValue, reply.utf8())
  }

  /// Closes the client's connections. Later calls fail.
  public func close() {
    failover?.connections.close()
    connection.close()
  }

  private func send(_ method: String, _ request: [UInt8], _ wait: WriteWait = .auto) async throws -> [UInt8] {
    try await options.call(method, request, wait: wait, isReplay: { Decision($0)?.isReplay == true }) {
      try await target.call($0, request)
    } ?? []
  }

  private func write(_ method: String, _ request: [UInt8], _ wait: WriteWait) async throws {
    guard wait == .signed else { return _ = try await send(method, request, wait) }
    let client = isolatingWrites()
    let reply = try await client.send(method, request, wait)
    try await client.waitUntilSigned((try? JSON(parsingExactly: reply)) ?? .null)
  }

  private func read<Reply: CompactDecodable, Answer: Sendable>(
    _ method: String, _ request: some CompactEncodable, _ answer: (Reply) -> Answer
  ) async throws -> Answer {
    try await UnconfirmedRead.converting {
      try await send(method, request.encoded())
    } with: {
      answer(try decode($0, Reply.self))
    }
  }

  private func decode<Reply: CompactDecodable>(_ bytes: [UInt8], _ reply: Reply.Type) throws(RPCError) -> Reply {
    do { return try Reply(decoding: bytes) } catch {
      throw RPCError(.decodeError, "the server's reply cannot be read: \(error)")
    }
  }
}

extension RegistryClient {
  /// The entries of all pages.
  public struct Entries: AsyncSequence, Sendable {
    let client: RegistryClient
    let request: ListRequest

    public func makeAsyncIterator() -> Iterator { Iterator(client: client, request: request) }

    public struct Iterator: AsyncIteratorProtocol {
      let client: RegistryClient
      let request: ListRequest
      var pages: ListPages
      var page: ArraySlice<JSON> = []

      init(client: RegistryClient, request: ListRequest) {
        var query = JSONObject([("reverse", .bool(request.reverse))])
        let texts = [
          ("type", request.type), ("owner", request.owner), ("driveKey", request.driveKey.map { "\($0)" }),
          ("after", request.after),
        ]
        for case (let name, let text?) in texts { query[name] = .string(text) }
        (self.client, self.request) = (client, request)
        pages = ListPages(query, limit: .max, pageSize: request.effectiveLimit, client.options.consistency)
      }

      public mutating func next() async throws -> Entry? {
        while page.isEmpty {
          guard let call = pages.call else { return nil }
          do { page = pages.take(try await reply(to: call)) } catch let error as RPCError {
            guard pages.recover(from: FailureCode(error.cause?.code)) else { throw error }
          } catch is UnconfirmedRead {
            throw UnconfirmedRead(client.reading(.local).entries(request))
          }
        }
        let json = page.removeFirst()
        guard let name = json["name"]?.string, let type = json["type"]?.string,
          let driveKey = json["driveKey"]?.string.flatMap({ try? KeyIdentifier.decode($0) })
        else { throw RPCError(.decodeError, "the server's reply cannot be read: \(json) is not an entry") }
        return Entry(
          name: name, driveKey: driveKey, type: type, description: json["description"]?.string,
          owner: json["owner"]?.string)
      }

      private func reply(to call: ListPages.Call) async throws -> JSON {
        let client = client.reading(pages.callConsistency)
        return switch call {
        case .page(let request): try await client.call(EntryQuery.method, json: request)
        case .position(let request): try await client.call(EntryQuery.sentMethod, json: request)
        case .signatures: try await client.call(NodeMethod.waitSigned.rawValue)
        }
      }
    }
  }
}
