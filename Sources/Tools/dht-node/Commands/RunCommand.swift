import ArgumentParser
import ByteCoding
import DHTRPC
import Glibc
import ToolKit
import Transport
import TransportToolKit

struct RunCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "run", abstract: "Start a new DHT, or add a node to an existing one.")

  @OptionGroup var dht: DHTOptions

  @Option(
    name: .customLong("address"),
    help: ArgumentHelp("The address at which other machines reach this DHT node: HOST or HOST:PORT.", valueName: "host")
  )
  var address: HostArgument?

  @Option(
    name: .customLong("listen"),
    help: ArgumentHelp(
      "The address to listen on: HOST or HOST:PORT (default: 127.0.0.1; "
        + "with --address, all addresses of this machine).",
      valueName: "host"))
  var listen: HostArgument?

  @OptionGroup var readiness: ReadinessOptions

  func validate() throws {
    if address?.port == 0 {
      throw ValidationError("the port of --address cannot be 0, because other machines cannot connect to port 0")
    }
  }

  func run() throws {
    let derived = address == nil && listen == nil ? try NodePlace(joining: dht.nodes()) : nil
    let nodes = try dht.serverNodes()
    let place = try derived ?? NodePlace(address: address, listen: listen)
    let termination = try Signals.catchTermination()
    Signals.outliveTerminal()
    let loop = try TransportLoop.forTool()
    do {
      let socket = try DatagramSocket(on: loop, address: place.listening)
      let own = place.address(port: socket.address.port)
      let others = try NodePlace.others(nodes.addresses, than: own)
      Messages.line("listening \(own)")
      LogTime.begin()
      Messages.goOnUnread()
      try serve(socket, own, others, following: nodes, on: loop).get()
    } catch let error as TransportError {
      throw ToolError(error)
    }
    var end = pollfd(fd: termination, events: Int16(POLLIN), revents: 0)
    while poll(&end, 1, -1) <= 0 {}
    waiting { await loop.shutdown() }
  }

  /// Starts the node on the thread of the loop.
  private func serve(
    _ socket: DatagramSocket, _ own: DHTAddress, _ others: [DHTAddress], following nodes: DHTNodes,
    on loop: TransportLoop
  ) -> Result<Void, TransportError> {
    waiting { [readiness] in
      do throws(TransportError) {
        try await socket.start {
          let node = ServingNode(on: socket, address: own, nodes: others) { knowsOthers in
            if !knowsOthers, let first = others.first {
              Messages.warning("cannot join the DHT yet, because no other DHT node answers; still trying")
              Messages.hint("`dht-node ping \(first)` checks whether that DHT node is reachable")
            }
            readiness.announce()
          }
          nodes.follow { addresses in loop.execute { node.setNodes(addresses) } }
          return .init(receive: node.receive, advance: node.advance)
        }
        return .success(())
      } catch {
        return .failure(error)
      }
    }
  }
}
