import ArgumentParser
import NodeServer
import RegistryNode
import ToolKit
import Transport
import TransportToolKit

extension Invitation {
  func join(_ node: RegistryNode) throws {
    do {
      try Joining(self).perform(for: node) { loop in
        guard !dht.isEmpty, case let options = try DHTOptions.parse([]).or(dht), try !options.nodes().isEmpty else {
          return
        }
        try loop.find([ServerArgument(PeerAddress(publicKey: server, address: .dht))], in: options)
      }
    } catch let failure as Joining.Failure {
      let (status, hints): (ExitStatus, [String]) =
        switch failure {
        case .ownInvitation: (.usage, ["use it on the new node, or with another --store"])
        case .unreachable:
          (
            .temporary,
            ["does it run, and does its firewall admit that port?", "its --advertise names another address"]
          )
        case .notAdded(_, isFinal: false): (.temporary, ["run the same command again"])
        case .notAdded: (.refused, ["`registry-admin invite` on a member prints a new invitation"])
        }
      throw ToolError(status, "\(failure)", hints: hints)
    } catch let error as TransportError {
      throw ToolError(.localIO, "\(error)", hint: OpenFiles.hint)
    }
  }
}
