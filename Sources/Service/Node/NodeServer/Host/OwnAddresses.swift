import RegistryNode
import Transport

/// Where other members can reach this node.
package struct OwnAddresses {
  /// What the operator has named instead of the addresses at which the node listens.
  var advertised: [String] = []
  var listening: [TransportAddress] = []
  /// The node's address in its ``NamedCluster``. It comes first, where ``ClusterAdmission`` looks for it.
  var inCluster: String?

  package static func isAny(_ host: String) -> Bool { host == "0.0.0.0" || host == "::" }

  /// The addresses to advertise now. Loopback addresses are included only if there are no others.
  var current: [String] {
    let named = [inCluster].compactMap(\.self) + advertised.filter { $0 != inCluster }
    guard named.isEmpty else { return Array(named.filter { $0 != "none" }.prefix(Contact.maximumAddressCount)) }
    let all = listening.flatMap { address -> [TransportAddress] in
      guard case .tcp(let host, let port) = address else { return [] }
      guard Self.isAny(host) else { return [address] }
      return (LocalHosts.current.map { "\($0)" } + ["127.0.0.1"]).map { .tcp(host: $0, port: port) }
    }
    let chosen = all.allSatisfy(\.isLocal) ? all : all.filter { !$0.isLocal }
    return chosen.prefix(Contact.maximumAddressCount).map { "\($0)" }
  }
}
