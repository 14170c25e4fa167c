import Autobase
import AutobaseClassic
import CompactEncoding
import Corestore
import GraphDrawing
import Hypercore
import HypercoreCrypto
import Protomux
import ProtomuxRPC
import Replication
import TestSupport
import Testing
import Transport

/// Orders of several logs, and connections, as programs of 5c7c3a2 use them.
@Suite struct Released5c7c3a2PeerTests {
  private func key(_ byte: UInt8) -> Fixed32 { Fixed32([UInt8](repeating: byte, count: 32))! }

  /// Values of 32 bytes add a writer; all others go to the view.
  private func base(_ store: Corestore, key: Fixed32? = nil) throws -> Autobase {
    let application = ClosureApplication(views: ["view"]) { nodes, host in
      for node in nodes {
        if let key = Fixed32(node.value) { try host.addWriter(key) } else { try host.view("view").append([node.value]) }
      }
    }
    return try Autobase(store, application, key: key)
  }

  private func blocks(_ log: any ReadableLog) throws -> [[UInt8]] { try (0..<log.length).map(log.block) }

  /// One end of a connection in memory.
  private final class End: MuxCarrier {
    var mux = Protomux()
    var isWritable = true
    var stream: ReplicationStream?

    func setNeedsFlush() {}

    func receive(_ frames: [[UInt8]]) throws {
      for frame in frames {
        try mux.receive(frame)
        while let event = mux.nextEvent() {
          guard case .offered(let key) = event else {
            try stream?.handle(event, now: 0)
            continue
          }
          if try stream?.answer(key, now: 0) != true { mux.reject(key) }
        }
      }
    }
  }

  /// Connects two stores until they have exchanged the logs with these keys.
  private func replicate(_ keys: [Fixed32], _ stores: [Corestore], policy: DownloadPolicy = .everything) throws {
    let replicators = stores.map { StoreReplicator(store: $0) }
    let ends = [End(), End()]
    let hash = [UInt8](repeating: 9, count: 64)
    for (side, role) in [StreamRole.initiator, .responder].enumerated() {
      ends[side].stream = replicators[side].attach(ends[side], role: role, handshakeHash: hash, now: 0)
      for key in keys { replicators[side].activate(try stores[side].get(key: key), policy: policy) }
    }
    for _ in 0..<50 {
      for side in 0..<2 {
        replicators[side].flush()
        try ends[1 - side].receive(ends[side].mux.takeFrames())
      }
    }
    for replicator in replicators { replicator.close() }
  }

  @Test func storesFetchWhatTheyAskFor() throws {
    let stores = [try Corestore.inMemory(), try Corestore.inMemory()]
    let log = try stores[0].get(name: "log")
    try log.append([[1], [2], [3]])
    try replicate([log.key], stores, policy: .ranges([1..<2]))
    let copy = try stores[1].get(key: log.key)
    #expect(try copy.length == 3 && copy.get(0) == nil && copy.get(1) == [2])
    try replicate([log.key], stores)
    #expect(try blocks(copy) == [[1], [2], [3]])
  }

  @Test func writersOfABaseAgree() throws {
    let stores = try [1, 2].map { try Corestore.inMemory(primaryKey: key($0)) }
    let first = try base(stores[0])
    let second = try base(stores[1], key: first.key)
    let writers = [first.key, try #require(second.local).key]
    func exchange() throws {
      try replicate(writers, stores)
      for base in [first, second] {
        for writer in writers { try base.hintWriter(writer) }
        try base.advance()
      }
    }
    #expect(throws: AutobaseError.notWritable) { try second.append([0]) }
    #expect(throws: AutobaseError.unknownView("other")) { try first.view("other") }
    try first.append([1])
    #expect(try first.view("view").signedLength == 1)
    try first.append(writers[1].bytes)
    try exchange()
    try first.append([2])
    try second.append([3])
    for _ in 0..<6 {
      try exchange()
      for base in [first, second] { try base.acknowledge() }
    }
    #expect(second.isWritable && second.isIndexer)
    for base in [first, second] {
      #expect(try blocks(base.view("view")) == [[1], [2], [3]])
      #expect(try base.view("view").signedLength == 3)
    }
    #expect(throws: AutobaseError.viewNotWritable("view")) { try first.view("view").append([[4]]) }
  }

  @Test func classicViewsAreOrderedAnewAndDrawn() throws {
    let logs = [1, 2].map { KeyedMemoryLog(key: key($0)) }
    let base = ClassicAutobase(inputs: logs, autostart: true)
    let view = try #require(base.view)
    func values() throws -> [[UInt8]] { try (0..<view.length).map(view.value) }
    try base.append([10], clock: CausalClock(), input: logs[0])
    for value: UInt8 in [20, 21] { try base.append([value], clock: CausalClock(), input: logs[1]) }
    #expect(try view.update() == ViewStatus(added: 3) && values() == [[20], [21], [10]])
    for value: UInt8 in [11, 12] { try base.append([value], clock: CausalClock(), input: logs[0]) }
    #expect(try view.update() == ViewStatus(added: 5, removed: 3) && values() == [[10], [11], [12], [20], [21]])
    #expect(throws: ClassicError.notWritable(nil)) { try base.append([0]) }
    #expect(throws: ClassicError.alreadyStarted) { try base.start() }
    #expect(NodeFormat.detect(firstBlock: logs[0].blocks[0])?.role == NodeProtocol.input)

    try base.append([30], input: logs[1])
    let history = try CausalHistory(base)
    let graph = OrderGraph(history, GraphSelection(0..<history.count))
    var lines: [String] = []
    GraphDot(graph, NodeNames(history.keys) { Hex.encode($0.bytes) }).write { lines.append($0) }
    #expect(history.count == 6 && lines.first?.hasPrefix("digraph") == true && lines.last == "}")
  }

  @Test func callsEndWithAnAnswerOrInTime() throws {
    var muxes = [Protomux(), Protomux()]
    var endpoints = try [0, 1].map { RPCEndpoint(channel: try muxes[$0].open(PairKey(ProtomuxRPC.protocolName))) }
    func deliver(to side: Int) throws -> [RPCEvent] {
      for frame in muxes[1 - side].takeFrames() { try muxes[side].receive(frame) }
      var events: [RPCEvent?] = []
      while let event = muxes[side].nextEvent() {
        guard case .message(_, let type, let payload) = event else { continue }
        events.append(try endpoints[side].receive(type: type, payload: payload, on: &muxes[side]))
      }
      return events.compactMap { $0 }
    }
    let answered = try endpoints[0].call("echo", [7], on: &muxes[0])
    let late = try endpoints[0].call("wait", [], timeoutMilliseconds: 50, now: 100, on: &muxes[0])
    for case .request(let request) in try deliver(to: 1) where request.method == "echo" {
      endpoints[1].respond(to: request.id, .success(request.value), on: &muxes[1])
    }
    #expect(try deliver(to: 0) == [.finished(id: answered, .success([7]))])
    #expect(endpoints[0].nextDeadline == 150)
    let expired = endpoints[0].expire(at: 150, on: &muxes[0])
    #expect(expired == [.finished(id: late, .failure(.timeout(milliseconds: 50)))])
  }

  @Test func serversAnswerCallersThatKnowTheirKey() async throws {
    final class Echo: RPCService {
      func respond(to calls: [RPCCall]) -> [RPCOutcome] {
        calls.map {
          $0.request.method == "echo" ? .value($0.request.value) : .failure(.unknownMethod($0.request.method))
        }
      }
    }
    let (folder, loop, pair) = (TemporaryDirectory(), TransportLoop(), KeyPair(seed: key(1)))
    let address = try #require(TransportAddress("unix:" + folder.file("socket")))
    let server = try await RPCServer.start(on: loop, addresses: [address], keyPair: pair, service: Echo())
    let caller = KeyPair(seed: key(2))
    let client = try await RPCClient.connect(on: loop, to: address, serverKey: pair.publicKey, keyPair: caller)
    #expect(try await client.call("echo", [1, 2], timeoutMilliseconds: 120_000) == [1, 2])
    await #expect(throws: RPCError.unknownMethod("other")) {
      try await client.call("other", [], timeoutMilliseconds: 120_000)
    }
    await #expect(throws: TransportError.self) {
      try await RPCClient.connect(on: loop, to: address, serverKey: caller.publicKey, keyPair: caller)
    }
    await server.drain(timeoutMilliseconds: 0)
    await loop.shutdown()
    withExtendedLifetime(folder) {}
    #expect(TransportAddress("[::1]:80") == .tcp(host: "::1", port: 80) && PeerAddress("host:80") == nil)
  }
}
