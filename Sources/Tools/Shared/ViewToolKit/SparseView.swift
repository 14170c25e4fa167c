import Autobase
package import CompactEncoding
import Corestore
import Dispatch
import Glibc
package import Hypercore
import HypercoreCrypto
import ProtomuxRPC
import Registry
import RegistryNode
import Replication
import Synchronization
import ToolKit
package import Transport
package import TransportToolKit

/// A view that is read from other nodes. Its head is fetched when it is opened, and each block when it is first read.
///
/// The store and the connections belong to the event loop. Readers on other threads block until the loop has fetched
/// the data.
package final class SparseView: @unchecked Sendable {
  package let key: Fixed32
  private let loop: TransportLoop
  private let timeoutMilliseconds: Int64
  private let hasOneNamedPeer: Bool
  private let isVerbose: Bool
  private let keyPair: KeyPair
  /// Set when no peer confirms that the view is the present one: its manifest, and what they say instead.
  package private(set) var doubt: (manifest: Manifest, hints: [String])?

  // The following properties belong to the event loop.
  private var store: Corestore?
  private var replicator: CoreReplicator?
  private var connections: [Connection] = []
  private var connectionCount = 0
  private var pending: [Int: (ToolError) -> Void] = [:]
  private var nextPending = 0
  private var fetchedCount = 0
  private var fetchedByteCount = 0

  /// Connects to the peers, and fetches the newest head of the view from one of them.
  ///
  /// - Parameters:
  ///   - peers: when there are none, the nodes that announce the view in the DHT.
  ///   - directory: the store that keeps the fetched blocks; nil to keep them only in memory.
  ///   - mayHaveEnded: whether a view will do that its indexers have left.
  /// - Throws: ``ToolError`` with status 3 when no peer can be reached or none has the view, 4 when all reachable peers
  ///   have other keys; ``ReplacedView``.
  package init(
    key: Fixed32, peers: [ServerArgument], dht: DHTOptions, directory: String?, timeoutMilliseconds: Int64,
    isVerbose: Bool, mayHaveEnded: Bool, on shared: TransportLoop? = nil
  ) throws {
    loop = try shared ?? .forTool()
    try loop.find(peers, in: dht)
    self.key = key
    self.timeoutMilliseconds = timeoutMilliseconds
    hasOneNamedPeer = peers.count == 1
    (self.isVerbose, keyPair) = (isVerbose, try Identity.keyPair() ?? .random())
    try ask("the store") { [self] done in
      done(Result { try open(directory) })
    }
    let answers = try peers.isEmpty ? search(dht) : survey(peers)
    guard answers.contains(where: { $0.holding != .lacks }) else { throw absence(answers) }
    let length: UInt64 = try ask("the head of the view") { [self] done in
      replicator?.update { [self] _ in done(.success(self.length)) }
      replicator?.flush()
    }
    guard length > 0 else { throw absence(answers) }
    if !mayHaveEnded { try checkPresence(answers, length) }
    if isVerbose { Messages.note("the view has \(counted(length, "block"))") }
  }

  private func absence(_ answers: [PeerAnswer]) -> ToolError {
    let answers = withStatus(answers)
    for answer in answers { if let refusal = answer.refusal { return refusal } }
    return ToolError(
      .temporary, "no peer has blocks of the view \(KeyIdentifier.encode(key))",
      hints: [
        "the key changes when indexers are added or removed; --base takes the key of the registry, which does not"
      ]
        + answers.compactMap { $0.hint(key) })
  }

  /// Refuses a view that has ended or is older than it was, and notes when it may have ended.
  private func checkPresence(_ answers: [PeerAnswer], _ length: UInt64) throws {
    guard let manifest = try manifest(), ViewIdentity.isOfView(manifest) else { return }
    let seen = try SeenState.read(key)
    func leave(for successor: Fixed32, teller: String?) throws {
      try ask("the store") { [self] done in
        done(Result { try replicator?.log.setUserData(ReplacedView.successorKey, successor.bytes) ?? () })
      }
      throw ReplacedView(key: key, successor: successor, teller: teller, manifest: manifest)
    }
    if let seen, seen.view != key { try leave(for: seen.view, teller: nil) }
    let answers = withStatus(answers)
    for answer in answers { try answer.successor(of: manifest).map { try leave(for: $0, teller: "\(answer.peer)") } }
    if let seen, try !hasGrown(to: seen.length, within: 2_000) {
      throw seen.refusal(key, found: "\(length) blocks of the view, not \(seen.length)")
    }
    if length > seen?.length ?? 0 { SeenState(view: key, length: length).write(key) }
    guard !answers.contains(where: { $0.confirms(key) }) else { return }
    doubt = (manifest, answers.compactMap { $0.hint(key) })
  }

  /// Waits until a peer has sent a head of at least this length.
  package func hasGrown(to goal: UInt64, within milliseconds: Int64) throws -> Bool {
    let end = TransportLoop.now + UInt64(clamping: milliseconds)
    while try log().length < goal {
      guard TransportLoop.now < end else { return false }
      usleep(10_000)
    }
    return true
  }

  func awaitLength(_ goal: UInt64) throws {
    guard try !hasGrown(to: goal, within: timeoutMilliseconds) else { return }
    throw ToolError(.temporary, "the head of the view did not arrive within \(timeoutMilliseconds) ms")
  }

  func close() { loop.execute { [self] in for connection in exchange(&connections, with: []) { connection.close() } } }

  /// The number of blocks, all of which are signed.
  private var length: UInt64 { replicator?.log.length ?? 0 }

  private func open(_ directory: String?) throws {
    let store = try directory.map { try Corestore(directory: $0) } ?? Corestore.inMemory()
    let replicator = CoreReplicator(try store.get(key: key))
    replicator.downloadPolicy = .head
    self.store = store
    self.replicator = replicator
  }

  // MARK: Connections

  /// Asks the nodes that announce the view in the DHT, or else those that announce to know what became of it.
  private func search(_ dht: DHTOptions) throws -> [PeerAnswer] {
    func announcers(of log: Fixed32) throws -> [ServerArgument] {
      try loop.announcers(of: log, in: dht, timeoutMilliseconds: UInt64(clamping: timeoutMilliseconds))
    }
    let peers = try announcers(of: key)
    let direct = peers.isEmpty ? nil : Result { try survey(peers) }
    if case .success(let answers)? = direct, answers.contains(where: { $0.holding != .lacks }) { return answers }
    let others = try announcers(of: FormerViews.signpost(of: key))
    if !others.isEmpty { return try survey(others) }
    if let direct { return try direct.get() }
    throw ToolError(
      .temporary, "no peer announces the log \(KeyIdentifier.encode(key)) in the DHT",
      hint: "the nodes of a registry announce its key and that of its view; --peer KEY names a node")
  }

  /// Connects to the peers, and returns the answers of those that were reached, which is at least one.
  private func survey(_ peers: [ServerArgument]) throws -> [PeerAnswer] {
    let results = Shared(Mutex([Result<PeerAnswer, TransportError>?](repeating: nil, count: peers.count)))
    let finished = DispatchSemaphore(value: 0)
    for (index, peer) in peers.enumerated() {
      Task.detached { [self] in
        let result = await connect(to: peer)
        results.value.withLock { $0[index] = result }
        finished.signal()
      }
    }
    func answers() -> [PeerAnswer] { results.value.withLock { $0 }.compactMap { try? $0?.get() } }
    let start = DispatchTime.now()
    var deadline = start + .milliseconds(Int(clamping: timeoutMilliseconds))
    var left = peers.count
    while left > 0, finished.wait(timeout: deadline) == .success {
      left -= 1
      guard answers().contains(where: { $0.holding != .lacks }) else { continue }
      deadline = min(deadline, .grace(forAnswersSince: start))
    }
    if !answers().isEmpty { return answers() }
    var failures: [ToolError] = []
    for case .failure(let error)? in results.value.withLock({ $0 }) { failures.append(ToolError(error)) }
    // A temporary error is more useful, since another peer may be reachable later.
    if let failure = failures.first(where: { $0.status != .integrity }) ?? (left == 0 ? failures.first : nil) {
      throw failure
    }
    throw ToolError(.temporary, "no peer answered within \(timeoutMilliseconds) ms")
  }

  private func connect(to peer: ServerArgument) async -> Result<PeerAnswer, TransportError> {
    let (holdings, tell) = AsyncStream.makeStream(of: PeerAnswer.Holding.self)
    do throws(TransportError) {
      _ = try await Connector.connect(
        on: loop, to: peer.address, serverKey: peer.key, keyPair: keyPair, settings: settings
      ) { [self] _, connection in
        guard let replicator else { preconditionFailure("the store is opened before connections are made") }
        let session = SparseSession(replicator, connection)
        connections.append(connection)
        connectionCount += 1
        if isVerbose { Messages.note("connected to \(peer)") }
        session.onClose = { [self] reason in ended(reason) }
        session.onHolding = { tell.yield($0) }
        return session
      }
    } catch {
      return .failure(error)
    }
    var first = holdings.makeAsyncIterator()
    return .success(PeerAnswer(peer: peer, holding: await first.next() ?? .lacks))
  }

  /// Adds the status of its registry to the answer of each peer that does not follow the view.
  private func withStatus(_ answers: [PeerAnswer]) -> [PeerAnswer] {
    waiting(for: { [self] in
      let tasks = answers.map { answer in Task { answer.holding == .follows ? answer : await self.withStatus(answer) } }
      var answers: [PeerAnswer] = []
      for task in tasks { answers.append(await task.value) }
      return answers
    })
  }

  /// Nodes of other programs do not tell.
  private func withStatus(_ answer: PeerAnswer) async -> PeerAnswer {
    var answer = answer
    let client = try? await RPCClient.connect(
      on: loop, to: answer.peer.address, serverKey: answer.peer.key, keyPair: keyPair, settings: settings)
    defer { client?.close() }
    do throws(RPCError) {
      let reply = try await client?.call("status", [], timeoutMilliseconds: UInt64(timeoutMilliseconds))
      answer.status = reply.flatMap { try? Status(decoding: $0) }
    } catch {
      guard let cause = error.cause, FailureCode(cause.code) == .notAuthorized else { return answer }
      answer.refusal = .notAuthorized(keyPair, at: answer.peer.place, cause.message)
    }
    return answer
  }

  private var settings: TransportSettings {
    var settings = TransportSettings()
    settings.connectTimeoutMilliseconds = UInt64(timeoutMilliseconds)
    settings.handshakeTimeoutMilliseconds = UInt64(timeoutMilliseconds)
    if hasOneNamedPeer { settings.persistenceMilliseconds = UInt64(timeoutMilliseconds) }
    return settings
  }

  private func ended(_ reason: TransportError) {
    connectionCount -= 1
    guard connectionCount == 0 else { return }
    let failures = pending
    pending = [:]
    for fail in failures.values { fail(ToolError(.temporary, "the connection to the last peer ended: \(reason)")) }
  }

  // MARK: Requests to the loop

  /// Runs `body` on the loop, and waits until it calls `done`.
  private func ask<R: Sendable>(
    _ what: String, _ body: @escaping @Sendable (_ done: @escaping (Result<R, any Error>) -> Void) -> Void
  ) throws -> R {
    let answer = Shared(Mutex<Result<R, any Error>?>(nil))
    let isAnswered = DispatchSemaphore(value: 0)
    loop.execute { [self] in
      let number = nextPending
      nextPending += 1
      let finish: (Result<R, any Error>) -> Void = { [self] result in
        pending[number] = nil
        let isFirst = answer.value.withLock { held in
          if held != nil { return false }
          held = result
          return true
        }
        if isFirst { isAnswered.signal() }
      }
      pending[number] = { finish(.failure($0)) }
      body(finish)
    }
    let limit = DispatchTime.now() + .milliseconds(Int(clamping: timeoutMilliseconds))
    guard isAnswered.wait(timeout: limit) == .success else {
      throw ToolError(.temporary, "\(what) did not arrive within \(timeoutMilliseconds) ms")
    }
    guard let result = answer.value.withLock({ $0 }) else { preconditionFailure("signalled without an answer") }
    return try result.get()
  }

  /// The block at `index`. Fetches it if it is not stored.
  func block(at index: UInt64) throws -> [UInt8] {
    try ask("block \(index)") { [self] done in
      guard let replicator else { return }
      do {
        if let block = try replicator.log.get(index) { return done(.success(block)) }
      } catch {
        return done(.failure(error))
      }
      replicator.get(index) { [self] result in
        switch result {
        case .success:
          let block = Result { try replicator.log.block(at: index) }
          note(index, try? block.get().count)
          done(block)
        case .failure(let error): done(.failure(ToolError(.temporary, "block \(index) cannot be fetched: \(error)")))
        }
      }
      replicator.flush()
    }
  }

  private func note(_ index: UInt64, _ count: Int?) {
    guard let count else { return }
    fetchedCount += 1
    fetchedByteCount += count
    if isVerbose { Messages.note("fetched block \(index), \(count) bytes") }
  }

  package func treeHash(at length: UInt64) throws -> Fixed32 {
    // The proof of the last block brings the roots.
    if length > 0 { _ = try block(at: length - 1) }
    return try ask("the tree") { [self] done in
      guard let replicator else { return }
      done(Result { try replicator.log.treeHash(at: length) })
    }
  }

  /// The head with blocks that were read.
  func excerpt(_ indexes: Set<UInt64>) throws -> Excerpt {
    try Excerpt(
      decoding: ask("the proof") { [self] done in
        guard let replicator else { return }
        done(Result { try Excerpt(of: replicator.log, blocks: indexes).encoded() })
      })
  }

  package func manifest() throws -> Manifest? {
    try ask("the manifest") { [self] done in done(.success(replicator?.log.manifest)) }
  }

  /// - Parameter given: an earlier length.
  package func log(at given: UInt64? = nil) throws -> SparseLog {
    let length: UInt64 = try ask("the length") { [self] done in done(.success(self.length)) }
    return SparseLog(self, length: given ?? length)
  }

  package func tell() {
    guard isVerbose else { return }
    let text: String? = try? ask("the count") { [self] done in
      done(.success("fetched \(fetchedCount) of \(counted(length, "block")), \(fetchedByteCount) bytes"))
    }
    if let text { Messages.note(text) }
  }
}

final class Shared<Value: ~Copyable & Sendable>: Sendable {
  let value: Value
  init(_ value: consuming Value) { self.value = value }
}

/// One state of a view, whose blocks are fetched when they are read.
package final class SparseLog: ReadableLog {
  package let length: UInt64
  package let fork: UInt64 = 0
  private let view: SparseView

  init(_ view: SparseView, length: UInt64) {
    self.view = view
    self.length = length
  }

  package func block(at index: UInt64) throws -> [UInt8] {
    guard index < length else { throw LogError.blockNotAvailable(index: index, length: length) }
    return try view.block(at: index)
  }

  package func snapshot() -> any ReadableLog { self }
}
