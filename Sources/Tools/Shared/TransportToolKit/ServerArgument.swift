public import ArgumentParser
public import ByteCoding
import HypercoreCrypto
public import ToolKit
public import Transport

/// A server on the command line: `KEY@HOST:PORT`, `KEY@[IPV6]:PORT` or `KEY@unix:PATH`, or `KEY` for one that is found in
/// a DHT.
public struct ServerArgument: ExpressibleByArgument, Hashable, Sendable {
  public let peer: PeerAddress

  /// The only public key that the tool accepts of the server.
  public var key: Fixed32 { peer.publicKey }
  public var address: TransportAddress { peer.address }
  /// Where the server is, for messages: its address, or its key when it is found by that.
  public var place: String { address == .dht ? description : "\(address)" }

  public init(_ peer: PeerAddress) { self.peer = peer }

  /// Parses a server; nil when the text is malformed or names port 0.
  public init?(argument: String) {
    if let peer = PeerAddress(argument) {
      self.peer = peer
    } else if let key = try? KeyIdentifier.decode(argument) {
      peer = PeerAddress(publicKey: key, address: .dht)
    } else {
      return nil
    }
  }

  /// The servers in the settings, separated by white space or commas.
  public static func list(in settings: Settings) throws(ToolError) -> [ServerArgument] {
    guard let text = settings.value(.server) else { return [] }
    var servers: [ServerArgument] = []
    for word in text.split(whereSeparator: { $0.isWhitespace || $0 == "," }) {
      guard let server = ServerArgument(argument: String(word)) else {
        throw ToolError(
          .usage, "\(settings.place(of: .server)): not a server: \(word)",
          hint: "a server is KEY@HOST:PORT or KEY@unix:PATH, or KEY when a DHT is chosen")
      }
      servers.append(server)
    }
    return servers
  }
}

extension ServerArgument: CustomStringConvertible {
  public var description: String { "\(peer)" }
  public var defaultValueDescription: String { description }
}
