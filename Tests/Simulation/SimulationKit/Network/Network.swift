import HypercoreCrypto
import TestSupport

/// The network between the machines: delays, partitions and broken connections.
///
/// A connection delivers its frames in order and without loss until it ends. Then frames in transit are lost, and each
/// end learns about it at a different time. Frames between machines in different partitions are lost, and since nothing
/// is sent again at this level, such a connection is doomed.
final class Network {
  private let scheduler: Scheduler
  private var generator: SeededGenerator
  /// The usual delay of a frame in microseconds.
  var delay: ClosedRange<UInt64> = 200...3_000
  /// What frames between two machines take on top of that.
  var distances: [Set<Int>: UInt64] = [:]
  /// The partition of each machine. Machines in different partitions cannot reach each other.
  private(set) var parts: [Int: Int] = [:]
  private(set) var links: [Link] = []
  private(set) var frameCount = 0
  /// The number of bytes in the delivered frames.
  private(set) var byteCount = 0

  /// Microseconds without a frame after which an end closes a doomed connection.
  static let idleTimeout: UInt64 = 20_000_000

  init(_ scheduler: Scheduler, _ generator: SeededGenerator) {
    self.scheduler = scheduler
    self.generator = generator
  }

  func reaches(_ a: Int, _ b: Int) -> Bool { parts[a, default: 0] == parts[b, default: 0] }

  /// The delay of the next frame.
  func someDelay() -> UInt64 {
    // One frame in fifty takes up to ten times as long.
    let factor: UInt64 = UInt64.random(in: 0..<50, using: &generator) == 0 ? 10 : 1
    return UInt64.random(in: delay, using: &generator) * factor
  }

  /// Connects two machines. The client learns the result after a round trip; if the server is unreachable, after a
  /// timeout.
  func dial(from client: SimulatedNode, to server: SimulatedNode) {
    let clientIncarnation = client.incarnation
    scheduler.after(someDelay()) { [self] in
      guard client.incarnation == clientIncarnation else { return }
      guard reaches(client.index, server.index) else {
        return scheduler.after(5_000_000) { client.dialFailed(server, incarnation: clientIncarnation) }
      }
      guard server.isRunning else {
        return scheduler.after(someDelay()) { client.dialFailed(server, incarnation: clientIncarnation) }
      }
      let link = Link(client: client, server: server, handshakeHash: generator.bytes(64))
      links.append(link)
      server.accepted(link.serverEnd)
      scheduler.after(someDelay()) { [self] in
        guard link.clientEnd.isOpen else {
          return client.dialFailed(server, incarnation: clientIncarnation)
        }
        guard client.incarnation == clientIncarnation, reaches(client.index, server.index) else {
          // The server does not know yet that the client is gone.
          ended(link.clientEnd, isSilent: true)
          return scheduler.after(5_000_000) { client.dialFailed(server, incarnation: clientIncarnation) }
        }
        client.connected(link.clientEnd)
      }
    }
  }

  /// Sends frames from `end`, starting at the time `departure`.
  func send(_ frames: [[UInt8]], from end: SimulatedConnection, at departure: UInt64) {
    let (owner, incarnation) = (end.owner, end.incarnation)
    for frame in frames {
      end.lastArrival = max(
        end.lastArrival + 1, departure + someDelay() + distances[[owner.index, end.remote.index], default: 0])
      let arrival = end.lastArrival
      scheduler.at(departure) { [self] in
        // Frames that were still waiting when the machine stopped are never sent.
        guard owner.incarnation == incarnation, end.isOpen, let link = end.link else { return }
        guard reaches(link.clientEnd.owner.index, link.serverEnd.owner.index) else {
          link.isDoomed = true
          return
        }
        scheduler.at(arrival) { [self] in
          guard !link.isDoomed, let other = end.other, other.isOpen else { return }
          guard reaches(link.clientEnd.owner.index, link.serverEnd.owner.index) else {
            link.isDoomed = true
            return
          }
          frameCount += 1
          byteCount += frame.count
          other.owner.arrived(frame, on: other)
        }
      }
    }
    if !frames.isEmpty { giveUpWhenDoomed(end) }
  }

  /// Closes an end some time after it sent frames on a doomed connection.
  private func giveUpWhenDoomed(_ end: SimulatedConnection) {
    guard !end.isWatched, let link = end.link else { return }
    end.isWatched = true
    scheduler.after(Self.idleTimeout) { [self] in
      end.isWatched = false
      guard end.isOpen, link.isDoomed || end.other?.isOpen == false else { return }
      end.owner.lost(end)
      remove(link)
    }
  }

  // MARK: Faults

  /// Breaks a connection; both ends learn about it soon.
  func cut(_ link: Link) {
    guard !link.isDoomed else { return }
    link.isDoomed = true
    for end in [link.clientEnd, link.serverEnd] {
      scheduler.after(someDelay()) { [self] in
        if end.isOpen { end.owner.lost(end) }
        remove(link)
      }
    }
  }

  /// The process at one end has ended. The other end learns about it soon, or after the idle timeout if the machine
  /// stopped silently.
  func ended(_ end: SimulatedConnection, isSilent: Bool) {
    guard let link = end.link, let other = end.other else { return }
    end.isOpen = false
    link.isDoomed = true
    scheduler.after(isSilent ? Self.idleTimeout : someDelay()) { [self] in
      if other.isOpen { other.owner.lost(other) }
      remove(link)
    }
  }

  private func remove(_ link: Link) {
    if !link.clientEnd.isOpen && !link.serverEnd.isOpen { links.removeAll { $0 === link } }
  }

  /// Puts the machines into partitions that cannot reach each other.
  func divide(_ parts: [Int: Int]) {
    self.parts = parts
    for link in links where !reaches(link.clientEnd.owner.index, link.serverEnd.owner.index) {
      link.isDoomed = true
      for end in [link.clientEnd, link.serverEnd] { giveUpWhenDoomed(end) }
    }
  }
}

/// A connection between two machines.
final class Link {
  let clientEnd: SimulatedConnection
  let serverEnd: SimulatedConnection
  /// Whether a frame was lost, so that nothing more arrives.
  var isDoomed = false

  init(client: SimulatedNode, server: SimulatedNode, handshakeHash: [UInt8]) {
    clientEnd = SimulatedConnection(client, to: server, .initiator, handshakeHash)
    serverEnd = SimulatedConnection(server, to: client, .responder, handshakeHash)
    for end in [clientEnd, serverEnd] { end.link = self }
    clientEnd.other = serverEnd
    serverEnd.other = clientEnd
  }
}
