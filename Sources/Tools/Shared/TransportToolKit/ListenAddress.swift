public import ArgumentParser
public import ToolKit
public import Transport

/// An address to listen on, on the command line: `HOST:PORT`, `PORT` for this machine alone, `unix:PATH`, or `dht` to be
/// found by the key alone.
public struct ListenAddress: ExpressibleByArgument, Hashable, Sendable {
  public let address: TransportAddress

  public static let standard = ListenAddress(.standard)

  public init(_ address: TransportAddress) { self.address = address }

  /// Parses an address; nil when the text is malformed.
  public init?(argument: String) {
    guard let address = argument == "dht" ? .dht : TransportAddress(argument.withHost) else { return nil }
    self.address = address
  }
}

extension String {
  /// This address as `HOST:PORT`: on the command line, a port alone means this machine.
  package var withHost: String { UInt16(self) == nil ? self : "127.0.0.1:" + self }
}

extension TransportAddress {
  /// Refuses a socket path that a store needs for its own files.
  public func checkPlace() throws(ToolError) { if case .unix(let path) = self { try OutputGuard.check(path) } }
}

extension ListenAddress: CustomStringConvertible {
  public var description: String { address == .dht ? "dht" : "\(address)" }
  public var defaultValueDescription: String { description }
}
