internal import ByteCoding
package import DHTRPC
internal import UDX

/// Sends the probes of a node, and decides how long the sockets live that are opened for them.
///
/// All of it belongs to streams. When one is connected, its probes end, and only the socket of its path stays. When it
/// is closed, that one goes, too.
package final class Prober {
  private final class Hole {
    let stream: UDXStream
    /// The host of the other side.
    let host: IPv4Address
    var sockets: [DHTSocket] = []
    var series: ProbeSeries?
    /// Whether it may punch through a random NAT.
    var hasTurn = false
    /// Two servers must not answer each other without end.
    var answersLeft = 16

    init(_ stream: UDXStream, host: IPv4Address) { (self.stream, self.host) = (stream, host) }
  }

  /// Punching through a random NAT fills the tables of both NATs. So there is one at a time, and one in this period.
  static let randomPause: UInt64 = 20_000
  /// After a quiet minute, so many may follow each other without it: one command may connect several times.
  static let randomBurst: UInt64 = 4

  private var holes: [Hole] = []
  /// When the pauses of all past turns would be over.
  private var restedAt: UInt64 = 0
  private var lastSocket = DHTSocket.client.rawValue
  private var opened: [DHTSocket] = []
  private var closed: [DHTSocket] = []
  private var datagrams: [DHTDatagram] = []

  // MARK: For the program

  /// The sockets to bind to any port, before datagrams are sent.
  package func takeOpenedSockets() -> [DHTSocket] {
    defer { opened = [] }
    return opened
  }

  /// The sockets to close, after all datagrams were sent.
  package func takeClosedSockets(now: UInt64) -> [DHTSocket] {
    tidyUp(now: now)
    defer { closed = [] }
    return closed
  }

  // MARK: For the node

  func takeDatagrams() -> [DHTDatagram] {
    defer { datagrams = [] }
    return datagrams
  }

  var nextDeadline: UInt64 { holes.lazy.compactMap(\.series?.deadline).min() ?? .max }

  func advance(to now: UInt64, using generator: inout some RandomNumberGenerator) {
    tidyUp(now: now)
    for hole in holes { send(hole.series?.probes(at: now, using: &generator) ?? []) }
  }

  private func tidyUp(now: UInt64) {
    for hole in holes where hole.stream.isClosed || hole.stream.path != nil || hole.series?.end ?? .max <= now {
      end(hole, now: now)
    }
    holes.removeAll { $0.sockets.isEmpty && $0.series == nil && !$0.hasTurn }
  }

  private func end(_ hole: Hole, now: UInt64) {
    if hole.series?.plan.isRandom == true { restedAt = max(restedAt, now) + Self.randomPause }
    (hole.series, hole.hasTurn) = (nil, false)
    let kept = hole.stream.isClosed ? nil : hole.stream.path.map { DHTSocket($0.socket) }
    closed += hole.sockets.lazy.filter { $0 != kept }
    hole.sockets.removeAll { $0 != kept }
  }

  /// The stream whose socket that is.
  func owner(of socket: DHTSocket) -> UDXStream? { holes.first { $0.sockets.contains(socket) }?.stream }

  /// Answers a probe of a client that this side sends probes to. Its NAT is open now, and it waits for one.
  func answerProbe(from address: DHTAddress, on socket: DHTSocket) {
    guard let hole = holes.first(where: { $0.series != nil && $0.host == address.host && $0.answersLeft > 0 }) else {
      return
    }
    hole.answersLeft -= 1
    send([.probe(to: address, from: socket)])
  }

  // MARK: For one stream

  private func hole(_ stream: UDXStream) -> Hole? { holes.first { $0.stream === stream } }

  private func hole(_ stream: UDXStream, to host: IPv4Address) -> Hole {
    if let hole = hole(stream) { return hole }
    holes.append(Hole(stream, host: host))
    return holes[holes.count - 1]
  }

  func send(_ probes: [DHTDatagram]) { datagrams += probes.filter(\.to.isReachable) }

  func openSocket(for stream: UDXStream, to host: IPv4Address) -> DHTSocket {
    lastSocket = max(lastSocket &+ 1, DHTSocket.client.rawValue + 1)
    let socket = DHTSocket(rawValue: lastSocket)
    hole(stream, to: host).sockets.append(socket)
    opened.append(socket)
    return socket
  }

  /// Whether the stream may punch through a random NAT now. If so, no other may until it has ended.
  func takeTurn(for stream: UDXStream, to host: IPv4Address, now: UInt64) -> Bool {
    tidyUp(now: now)
    guard restedAt <= now + (Self.randomBurst - 1) * Self.randomPause, !holes.contains(where: \.hasTurn) else {
      return false
    }
    hole(stream, to: host).hasTurn = true
    return true
  }

  /// Sends the first probes of a series, and returns when it ends.
  @discardableResult
  func start(
    _ plan: ProbeSeries.Plan, for stream: UDXStream, to host: IPv4Address, from socket: DHTSocket, isClient: Bool,
    now: UInt64, using generator: inout some RandomNumberGenerator
  ) -> UInt64 {
    var sockets = [socket]
    if case .sockets = plan { sockets += (1..<ProbeSeries.socketCount).map { _ in openSocket(for: stream, to: host) } }
    var series = ProbeSeries(plan, from: sockets, isClient: isClient, now: now)
    send(series.probes(at: now, using: &generator))
    hole(stream, to: host).series = series
    return series.end
  }

  func isProbing(for stream: UDXStream) -> Bool { hole(stream)?.series != nil }

  /// Ends the probes of a stream that is not connected, and closes its sockets.
  func stop(_ stream: UDXStream, now: UInt64) { if let hole = hole(stream) { end(hole, now: now) } }
}
