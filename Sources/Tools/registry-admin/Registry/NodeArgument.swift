import ArgumentParser
import CompactEncoding
import HypercoreCrypto
import RegistryNode

/// A writer on the command line: its key in any form, or what the tools call its node, such as `b` or `vm~8feo`.
enum NodeArgument: ExpressibleByArgument {
  case key(Fixed32)
  case name(String)

  init?(argument: String) {
    if let key = try? KeyIdentifier.decode(argument) {
      self = .key(key)
    } else if NodeName(String(argument.prefix { $0 != "~" })) != nil {
      self = .name(argument)
    } else {
      return nil
    }
  }
}
