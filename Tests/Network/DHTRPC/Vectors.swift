import ByteCoding
import DHTRPC
import JSON
import TestSupport

extension JSON {
  /// The address that this text is, as `10.0.0.1:1001`.
  func address() throws -> DHTAddress {
    guard let address = DHTAddress(string ?? "") else { throw VectorError("no address: \(text())") }
    return address
  }

  func address(_ key: String) throws -> DHTAddress { try at(key).address() }
  func addresses(_ key: String) throws -> [DHTAddress] { try list(key).map { try $0.address() } }

  /// The address that is in the members `host` and `port`.
  func hostAndPort() throws -> DHTAddress {
    guard let host = IPv4Address(try text("host")) else { throw VectorError("no host: \(text())") }
    return DHTAddress(host: host, port: UInt16(try number("port")))
  }

  /// The 32 bytes of the member `key`; nil when it is null.
  func optionalFixed32(_ key: String) throws -> Fixed32? { try at(key).isNull ? nil : fixed32(key) }
}
