public import ArgumentParser
import Glibc
public import RegistryNode

extension NodeName: ExpressibleByArgument {
  public init?(argument: String) { self.init(argument) }

  static var host: NodeName {
    var bytes = [CChar](repeating: 0, count: 256)
    guard gethostname(&bytes, bytes.count - 1) == 0 else { return NodeName(nearest: "") }
    return NodeName(nearest: String(decoding: bytes.prefix { $0 != 0 }.map(UInt8.init(bitPattern:)), as: UTF8.self))
  }
}
