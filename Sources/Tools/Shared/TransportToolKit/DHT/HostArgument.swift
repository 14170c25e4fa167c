public import ArgumentParser
public import ByteCoding
import Glibc
public import ToolKit
import Transport

/// A host on the command line: `HOST`, `HOST:PORT`, or `PORT` for this machine.
public struct HostArgument: ExpressibleByArgument, Hashable, Sendable {
  /// The port of DHT nodes, unless another one is named.
  public static let standardPort: UInt16 = 49737

  /// An IPv4 address, or a name that has one.
  public let host: String
  /// The port; nil when the text names none.
  public let port: UInt16?

  /// Parses a host; nil when the text is malformed.
  public init?(argument: String) {
    let parts = argument.withHost.split(separator: ":", omittingEmptySubsequences: false)
    guard 1...2 ~= parts.count, !parts[0].isEmpty, !parts[0].contains(where: { $0.isWhitespace || $0 == "/" }) else {
      return nil
    }
    host = String(parts[0])
    if parts.count == 2 {
      guard let port = UInt16(parts[1]) else { return nil }
      self.port = port
    } else {
      port = nil
    }
  }

  /// The address of the host. Looks a name up.
  public func address(port standard: UInt16 = HostArgument.standardPort) throws(ToolError) -> SocketAddress<IPv4Address>
  {
    let port = port ?? standard
    if let number = IPv4Address(host) { return SocketAddress(host: number, port: port) }
    return SocketAddress(host: try lookUp(), port: port)
  }

  private func lookUp() throws(ToolError) -> IPv4Address {
    if HostName.isMistypedAddress(host) { throw ToolError(.usage, "\(host) is not an IPv4 address") }
    var hints = addrinfo()
    hints.ai_family = AF_INET
    hints.ai_socktype = Int32(SOCK_DGRAM.rawValue)
    var list: UnsafeMutablePointer<addrinfo>?
    let code = getaddrinfo(host, nil, &hints, &list)
    defer { if let list { freeaddrinfo(list) } }
    guard code == 0, let address = list?.pointee.ai_addr else {
      let isTemporary = code == EAI_AGAIN || code == EAI_SYSTEM
      let reason = String(cString: gai_strerror(code))
      throw ToolError(isTemporary ? .temporary : .usage, "no IPv4 address is known for \(host): \(reason)")
    }
    return address.withMemoryRebound(to: sockaddr_in.self, capacity: 1) {
      IPv4Address(bits: UInt32(bigEndian: $0.pointee.sin_addr.s_addr))
    }
  }
}

extension HostArgument: CustomStringConvertible {
  public var description: String { host + (port.map { ":\($0)" } ?? "") }
  public var defaultValueDescription: String { description }
}
