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
    let forward = "forward UDP port \(port) to this machine, and let it through its firewalls"
    self.port = port
    (kind, text, nextStep) =
      switch reachability {
      case .notAnnounced:
        (.notAnnounced, "no: no DHT node knows of UDP port \(port)", "`dht-node ping HOST` asks one of them")
      case _ where address.host.isLoopback:
        (.local, "only from this machine, at UDP port \(port), since its DHT is on the loopback", nil)
      case .checking: (.checking, "not known yet; at UDP port \(port)", nil)
      case .untested:
        (.untested, "not known: no DHT node on another machine can try UDP port \(port)", "let that port through")
      case .open(let address): (.open, "yes, at \(address.host), UDP port \(address.port)", nil)
      case .firewall(let host):
        (.firewall, "by hole punching: a firewall at \(host) keeps strangers out", "let UDP port \(port) through")
      case .consistentNAT(let host): (.consistentNAT, "by hole punching: behind a consistent NAT at \(host)", forward)
      case .randomNAT(let host):
        (
          .randomNAT, "slowly, and not from behind another such NAT: the NAT at \(host) changes its ports at random",
          forward
        )
      case .unknownNAT: (.unknownNAT, "perhaps by hole punching: behind a NAT whose kind the DHT cannot tell", forward)
      }
  }
}
