import ByteCoding
import DHTRPC
import ToolKit
import Transport
import TransportToolKit

/// A question to a DHT.
protocol Question: Sendable {
  associatedtype Answer: Sendable

  /// Sends the question.
  mutating func ask(_ node: inout DHTNode, now: UInt64)

  /// Takes what happened. Returns the answer when it is complete.
  ///
  /// - Parameter microseconds: the time since the last datagram was sent.
  mutating func take(_ event: DHTEvent, microseconds: UInt64) -> Answer?
}

extension Question {
  /// Asks from a node that others do not keep in their tables, and waits for the answer.
  ///
  /// - Parameters:
  ///   - nodes: those that know the others.
  ///   - timeout: after these milliseconds, everything that is asked ends with the error ``DHTError/closed``.
  func answer(from nodes: [DHTAddress] = [], timeout: Int64) throws -> Answer {
    let loop = try TransportLoop.forTool()
    let question = self
    return try waiting { () async -> Result<Answer, TransportError> in
      do throws(TransportError) {
        let socket = try DatagramSocket(on: loop, address: .init(host: IPv4Address(bits: 0), port: 0))
        let (answers, feed) = AsyncStream.makeStream(of: Answer.self)
        try await socket.start {
          let asker = Asker(question, nodes, socket, timeout: UInt64(timeout)) { feed.yield($0) }
          return .init(receive: asker.receive, advance: asker.advance)
        }
        for await answer in answers { return .success(answer) }
        throw .closed
      } catch {
        return .failure(error)
      }
    }.mapError { ToolError($0) }.get()
  }
}

/// The node that asks.
private final class Asker<Asked: Question> {
  private var question: Asked
  private var node: DHTNode
  private let socket: DatagramSocket
  private let end: UInt64
  private var isDone = false
  private var lastSent = ContinuousClock.now
  private let finish: (Asked.Answer) -> Void

  init(
    _ question: Asked, _ nodes: [DHTAddress], _ socket: DatagramSocket, timeout: UInt64,
    finish: @escaping (Asked.Answer) -> Void
  ) {
    var settings = DHTSettings(serverPort: socket.address.port)
    settings.bootstrapNodes = nodes
    settings.isPersistent = false
    settings.hasClientSocket = false
    let now = DatagramSocket.now
    (self.question, self.socket, self.finish) = (question, socket, finish)
    end = now + timeout
    node = DHTNode(settings, generator: SystemRandomNumberGenerator(), now: now)
    self.question.ask(&node, now: now)
  }

  func receive(_ datagram: RawSpan, from address: DHTAddress) {
    _ = node.receive(datagram.array, from: address, on: .server, now: DatagramSocket.now)
    handleEvents()
  }

  func advance() -> UInt64? {
    let now = DatagramSocket.now
    if now < end { node.advance(to: now) } else { node.stop() }
    handleEvents()
    for datagram in node.takeDatagrams() {
      datagram.bytes.withUnsafeBytes { _ = socket.send($0, to: datagram.to) }
      lastSent = .now
    }
    return isDone ? nil : min(node.nextDeadline ?? .max, end)
  }

  private func handleEvents() {
    let time = (ContinuousClock.now - lastSent).components
    let microseconds = UInt64(time.seconds) * 1_000_000 + UInt64(time.attoseconds / 1_000_000_000_000)
    for event in node.takeEvents() where !isDone {
      guard let answer = question.take(event, microseconds: microseconds) else { continue }
      isDone = true
      finish(answer)
    }
  }
}
