import ArgumentParser
import CompactEncoding
import HypercoreCrypto
import RegistryNode

/// A writer on the command line: its key in any form, or the name of its node.
enum NodeArgument: ExpressibleByArgument {
  case key(Fixed32)
  case name(NodeName)

  init?(argument: String) {
    if let key = try? KeyIdentifier.decode(argument) {
      self = .key(key)
    } else if let name = NodeName(argument) {
      self = .name(name)
    } else {
      return nil
    }
  }
}
