internal import ByteCoding
internal import DHTRPC
internal import HyperDHT

/// Whether strangers can reach a server through its DHT, in words.
package struct DHTReach: Hashable, Sendable {
  package enum Kind: String, Sendable {
    case checking, local, untested, open, firewall
    case notAnnounced = "not-announced"
    case consistentNAT = "consistent-nat"
    case randomNAT = "random-nat"
    case unknownNAT = "unknown-nat"
  }

  package let kind: Kind
  /// The UDP port that a firewall has to admit.
  package let port: UInt16
  /// One line for people.
  package let text: String
  /// What lets everybody in; nil when nothing is to be done.
  package let nextStep: String?

  /// All of it, for a log.
  package var line: String { "reachable: \(text)" + (nextStep.map { "; \($0)" } ?? "") }

  /// - Parameter address: that of the server's socket.
  init(_ reachability: Reachability, at address: DHTAddress) {
    let port = address.port
    let forward = "forward UDP port \(port) to this machine, and open the port in its firewalls"
    self.port = port
    (kind, text, nextStep) =
      switch reachability {
      case .notAnnounced:
        (
          .notAnnounced, "no: UDP port \(port) is not announced at any DHT node",
          "test a DHT node with `dht-node ping HOST`"
        )
      case _ where address.host.isLoopback:
        (.local, "only from this machine, at UDP port \(port), since the DHT runs on loopback", nil)
      case .checking: (.checking, "not known yet: still testing UDP port \(port)", nil)
      case .untested:
        (
          .untested, "not known: no DHT node on another machine can test UDP port \(port)",
          "open that port in any firewall"
        )
      case .open(let address): (.open, "yes, at \(address.host), UDP port \(address.port)", nil)
      case .firewall(let host):
        (.firewall, "by hole punching: a firewall at \(host) blocks incoming packets", "open UDP port \(port)")
      case .consistentNAT(let host): (.consistentNAT, "by hole punching: behind a consistent NAT at \(host)", forward)
      case .randomNAT(let host):
        (
          .randomNAT, "slowly: the NAT at \(host) chooses random ports, so peers behind a similar NAT cannot connect",
          forward
        )
      case .unknownNAT: (.unknownNAT, "perhaps by hole punching: behind a NAT of an unknown kind", forward)
      }
  }
}
