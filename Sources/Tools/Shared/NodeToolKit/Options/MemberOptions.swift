package import ArgumentParser
import RegistryNode
import ToolKit
import Transport

/// Whom a node lets in, and where other members find it.
package struct MemberOptions: ParsableArguments {
  @Option(
    name: .customLong("rights"),
    help: ArgumentHelp("The file with the rights of keys and tokens; changes hold at once.", valueName: "file"),
    completion: .file())
  package var rightsFile: String?

  @Option(
    name: .customLong("advertise"),
    help: ArgumentHelp(
      "Tell members this HOST:PORT, or none, instead of where the node listens; repeatable.", valueName: "address"))
  package var advertised: [String] = []

  package init() {}

  package func validate() throws {
    guard advertised != ["none"] else { return }
    guard advertised.count <= Contact.maximumAddressCount else {
      throw ValidationError("--advertise takes at most \(Contact.maximumAddressCount) addresses")
    }
    for text in advertised {
      guard case .tcp(let host, 1...)? = TransportAddress(text), !OwnAddresses.isAny(host), Contact.carries(text) else {
        throw ValidationError(
          "--advertise takes a HOST:PORT at which others reach this node, or only none; not \(text)")
      }
    }
  }
}
