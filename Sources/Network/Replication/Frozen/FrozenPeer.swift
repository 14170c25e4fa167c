import ByteCoding
import Hypercore
import HypercoreCrypto
import Protomux

/// One frozen log on one connection: see ``FrozenBlocks``.
final class FrozenPeer {
  enum Wanted: Equatable {
    case head
    case block(UInt64)
  }

  let channel: MuxChannel
  /// Whether the other side has also opened the channel, and proved that it knows the key.
  private(set) var isOpen = false
  private(set) var isClosed = false
  /// The length of the peer's copy.
  private(set) var length: UInt64 = 0
  /// Whether a proof of the peer did not fit the head of this side.
  var hasOtherHistory = false
  /// What the peer was asked for, by request.
  private(set) var asked: [UInt64: Wanted] = [:]
  /// The peer was asked for all wanted blocks below this index.
  private(set) var cursor: UInt64 = 0
  /// When to begin again with blocks that the peer did not have.
  private(set) var retryTime: UInt64?

  private unowned let replicator: CoreReplicator
  private unowned let carrier: any MuxCarrier
  private let expectedCapability: Fixed32
  private var nextRequest: UInt64 = 1
  /// Requests of the peer. It may send no more than ``FrozenBlocks/window`` at a time.
  private var requests: [RequestMessage] = []

  init(
    _ replicator: CoreReplicator, carrier: any MuxCarrier, channel: MuxChannel, expectedCapability: Fixed32
  ) {
    self.replicator = replicator
    self.carrier = carrier
    self.channel = channel
    self.expectedCapability = expectedCapability
  }

  // MARK: Events

  func opened(handshake: ArraySlice<UInt8>) throws(ProtomuxError) {
    let message: FrozenHandshake
    do { message = try FrozenHandshake(decoding: handshake.span.bytes) } catch { throw .decoding(error) }
    guard constantTimeEqual(message.capability, expectedCapability) else {
      throw .violation(
        "the other side asked for blocks of a frozen log, but failed to prove that it knows the log's public key")
    }
    length = message.length
    isOpen = !isClosed
  }

  func receive(type: UInt64, payload: ArraySlice<UInt8>) throws(ProtomuxError) {
    guard isOpen, let type = FrozenMessage(rawValue: type) else { return }
    do {
      switch type {
      case .request: requests.append(try RequestMessage(decoding: payload.span.bytes))
      case .data: receive(try DataMessage(decoding: payload.span.bytes))
      case .noData:
        let refused = try NoDataMessage(decoding: payload.span.bytes)
        if let wanted = asked.removeValue(forKey: refused.request) { release(wanted) }
      }
    } catch {
      throw .decoding(error)
    }
    guard requests.count <= FrozenBlocks.window else {
      throw .violation("the other side sent more than \(FrozenBlocks.window) requests for blocks of a frozen log")
    }
  }

  private func receive(_ answer: DataMessage) {
    guard let wanted = asked.removeValue(forKey: answer.request) else { return }
    let isWanted =
      switch wanted {
      case .head: answer.proof.upgrade != nil && answer.proof.block == nil
      case .block(let index): answer.proof.block?.index == index
      }
    guard isWanted else { return release(wanted) }
    replicator.frozen.arrived.append((self, answer.proof))
  }

  private func release(_ wanted: Wanted) {
    if case .block(let index) = wanted { replicator.frozen.inFlight.remove(index) }
  }

  func closed() {
    guard !isClosed else { return }
    (isClosed, isOpen) = (true, false)
    replicator.didClose(self)
  }

  func close() {
    guard !isClosed else { return }
    carrier.mux.close(channel)
    carrier.setNeedsFlush()
    closed()
  }

  // MARK: Asking

  /// The blocks that the peer was asked for.
  var askedBlocks: [UInt64] {
    asked.values.compactMap { if case .block(let index) = $0 { index } else { nil } }
  }

  func ask(for index: UInt64, levels: UInt64, fork: UInt64) {
    cursor = index + 1
    ask(.block(index), ProofRequest(block: .init(index: index, nodes: levels)), fork)
  }

  func askForHead(fork: UInt64) {
    cursor = 1
    ask(.head, ProofRequest(upgrade: .init(start: 0, length: length), manifest: true), fork)
  }

  private func ask(_ wanted: Wanted, _ request: ProofRequest, _ fork: UInt64) {
    let id = nextRequest
    nextRequest += 1
    asked[id] = wanted
    send(.request, RequestMessage(id: id, fork: fork, request: request))
  }

  /// Schedules the next round of requests, if the peer did not have all wanted blocks in this one.
  func rest(at now: UInt64) {
    if cursor > 0, !hasOtherHistory { retryTime = retryTime ?? now + FrozenBlocks.retryMilliseconds }
  }

  /// Begins the next round when it is due.
  func retry(at now: UInt64) {
    guard let time = retryTime, time <= now else { return }
    (retryTime, cursor) = (nil, 0)
  }

  // MARK: Serving

  func serve(_ server: BlockServer) throws {
    while isOpen, carrier.isWritable, carrier.mux.queuedByteCount < replicator.settings.maximumQueuedByteCount,
      !requests.isEmpty
    {
      let request = requests.removeFirst()
      guard replicator.settings.uploads, let proof = try prove(request, server) else {
        send(.noData, NoDataMessage(request: request.id, reason: .notAvailable))
        continue
      }
      send(.data, DataMessage(request: request.id, proof: proof))
      replicator.countUpload(proof.block?.value.count ?? 0)
    }
  }

  private func prove(_ request: RequestMessage, _ server: BlockServer) throws -> Proof? {
    guard request.fork == replicator.state.fork else { return nil }
    do {
      guard let block = request.request.block else { return try replicator.log.proof(for: request.request) }
      guard block.index < replicator.state.length, let value = try server.block(block.index) else { return nil }
      var nodes: [TreeNode] = []
      try server.siblings(ofBlock: block.index, count: block.nodes, into: &nodes)
      return Proof(fork: request.fork, block: Proof.Block(index: block.index, value: value, nodes: nodes))
    } catch is MerkleError {
      return nil
    }
  }

  private func send(_ type: FrozenMessage, _ message: some CompactEncodable) {
    // Errors can be ignored: a closed channel accepts no messages, and no message here is too long for a frame.
    try? carrier.mux.send(type: type.rawValue, on: channel) { message.encode(into: &$0) }
    carrier.setNeedsFlush()
  }
}
