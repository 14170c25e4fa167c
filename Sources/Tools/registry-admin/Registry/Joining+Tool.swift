import ArgumentParser
import Autobase
import NodeServer
import RegistryNode
import ToolKit
import Transport
import TransportToolKit

extension Invitation {
  /// - Parameter option: the one that has given the invitation.
  func join(_ node: RegistryNode, option: String) throws {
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
        case .ownInvitation:
          (.usage, ["run this command on the node that is to join, or pass that node's folder as --store"])
        case .unreachable:
          (
            .temporary,
            [
              "check that the inviting node is running, and that its firewall allows that port",
              "if the address is wrong, start the inviting node with --advertise and the correct address",
            ]
          )
        case .notAdded(_, isFinal: false): (.temporary, ["run the same command again"])
        case .notAdded: (.refused, ["`registry-admin invite` on a member prints a new invitation"])
        }
      // A restored store often finds the options of the machine's former node.
      let needless = node.base.info.members > 0 ? [Self.needlessHint(option)] : []
      throw ToolError(status, "\(failure)", hints: needless + hints)
    } catch let error as TransportError {
      throw ToolError(.localIO, "\(error)", hint: OpenFiles.hint)
    }
  }

  static func needlessHint(_ option: String) -> String {
    "the store already has a database; to keep using that database, leave out \(option)"
  }
}
