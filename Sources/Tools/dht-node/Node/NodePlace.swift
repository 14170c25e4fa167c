import ByteCoding
import DHTRPC
import HyperDHT
import ToolKit
import Transport
import TransportToolKit

/// Where a node listens, and where others reach it.
struct NodePlace {
  /// The address to listen at. With port 0, the system chooses one.
  let listening: DHTAddress
  private let host: IPv4Address
  private let port: UInt16?

  /// - Parameters:
  ///   - address: where other machines reach the node. Without it, only this machine is to reach it.
  ///   - listen: the address to listen at, if the user named one.
  init(address: HostArgument?, listen: HostArgument?) throws(ToolError) {
    let named = try address?.address()
    let port = named?.port ?? HostArgument.standardPort
    if let listen {
      listening = try listen.address(port: port)
    } else if let named, !named.host.isLoopback {
      listening = DHTAddress(host: IPv4Address(bits: 0), port: port)
    } else {
      listening = DHTAddress(host: named?.host ?? IPv4Address(bits: 0x7f00_0001), port: port)
    }
    (host, self.port) = (named?.host ?? listening.host, address?.port)
    guard host.bits != 0 else {
      throw ToolError(
        .usage, "other DHT nodes cannot reach this DHT node at 0.0.0.0: they need one specific address",
        hint: "pass --address HOST with the address at which other machines reach this DHT node")
    }
  }

  /// The place of one more node of a DHT, when the user names none: the address from which this machine reaches the others.
  /// Nil when they are on the loopback, or when a NAT lies between.
  init?(joining nodes: [DHTAddress], source: (DHTAddress) -> IPv4Address? = LocalHosts.source) {
    guard let far = nodes.first(where: { !$0.host.isLoopback }), let own = source(far),
      far.host.isPrivate || !own.isPrivate
    else { return nil }
    let isTaken = nodes.contains(DHTAddress(host: own, port: HostArgument.standardPort))
    listening = DHTAddress(host: own, port: isTaken ? 0 : HostArgument.standardPort)
    (host, port) = (own, nil)
  }

  /// Where others reach the node when it listens at this port.
  func address(port: UInt16) -> DHTAddress { DHTAddress(host: host, port: self.port ?? port) }

  /// The nodes that one with this address asks. All nodes may have the same list, with themselves in it.
  static func others(_ nodes: [DHTAddress], than own: DHTAddress) throws(ToolError) -> [DHTAddress] {
    let others = nodes.filter { $0 != own }
    if own.host.isLoopback, let far = others.first(where: { !$0.host.isLoopback }) {
      throw ToolError(
        .usage,
        "cannot join the DHT through \(far): that DHT node is on another machine, "
          + "and the new DHT node is reachable only from this machine",
        hint: "pass --address HOST with the address at which other machines reach this DHT node")
    }
    return others
  }
}
