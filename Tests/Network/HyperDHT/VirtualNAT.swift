import ByteCoding
import DHTRPC
import TestSupport

/// A router that shows one host for the machines behind it, and lets only answers in.
final class VirtualNAT {
  enum Kind: CaseIterable {
    /// One port for each socket. A host that got something may answer from any port.
    case cone
    /// The same, but only from the port that got something. Linux masquerades like this.
    case portRestricted
    /// One port for each socket and destination.
    case random
  }

  private struct Flow {
    let inner: DHTAddress
    let remote: DHTAddress
    let lastSent: UInt64
  }

  var host: IPv4Address
  var kind: Kind
  private var flows: [UInt16: [Flow]] = [:]
  private var ports: [[DHTAddress]: UInt16] = [:]
  private var generator: SeededGenerator

  /// A flow is forgotten when nothing has left for so long.
  private static let memory: UInt64 = 30_000

  init(_ kind: Kind, host: IPv4Address, seed: UInt64) {
    (self.kind, self.host, generator) = (kind, host, SeededGenerator(seed: seed))
  }

  /// As after a restart. Each socket gets another port.
  func forget() { (flows, ports) = ([:], [:]) }

  /// The address that a datagram has outside.
  func send(from inner: DHTAddress, to remote: DHTAddress, now: UInt64) -> DHTAddress {
    let key = kind == .random ? [inner, remote] : [inner]
    var port = ports[key] ?? 0
    if flows[port]?.contains(where: { now < $0.lastSent + Self.memory }) != true {
      repeat { port = UInt16.random(in: 1024...(.max), using: &generator) } while flows[port] != nil
      ports[key] = port
    }
    flows[port, default: []].removeAll { $0.remote == remote }
    flows[port]?.append(Flow(inner: inner, remote: remote, lastSent: now))
    return DHTAddress(host: host, port: port)
  }

  /// The socket that a datagram from outside gets to.
  func receive(from remote: DHTAddress, at port: UInt16, now: UInt64) -> DHTAddress? {
    flows[port]?.first {
      now < $0.lastSent + Self.memory && (kind == .cone ? $0.remote.host == remote.host : $0.remote == remote)
    }?.inner
  }
}
