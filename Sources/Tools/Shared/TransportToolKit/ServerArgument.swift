public import ArgumentParser
public import ByteCoding
import HypercoreCrypto
public import ToolKit
public import Transport

/// A server on the command line: `KEY@[HOST:]PORT`, `KEY@[IPV6]:PORT` or `KEY@unix:PATH`, or `KEY` for one that is found in
/// a DHT.
public struct ServerArgument: ExpressibleByArgument, Hashable, Sendable {
  public let peer: PeerAddress

  /// The only public key that the tool accepts of the server.
  public var key: Fixed32 { peer.publicKey }
  public var address: TransportAddress { peer.address }
  public var place: String { peer.place }

  public init(_ peer: PeerAddress) { self.peer = peer }

  /// Parses a server; nil when the text is malformed or names port 0.
  public init?(argument: String) {
    let keyPart = argument.prefix { $0 != "@" }
    if let peer = PeerAddress(keyPart + "@" + String(argument.dropFirst(keyPart.count + 1)).withHost) {
      self.peer = peer
    } else if let key = try? KeyIdentifier.decode(argument) {
      peer = PeerAddress(publicKey: key, address: .dht)
    } else {
      return nil
    }
  }

  /// Parses the value of an option.
  ///
  /// - Throws: an error that names the part that is missing or wrong.
  @Sendable package static func parse(_ text: String) throws -> ServerArgument {
    guard let server = ServerArgument(argument: text) else { throw ValidationError(flaw(of: text)) }
    return server
  }

  /// The same, but an address alone will do: a reader that checks everything against the key of a registry need not know
  /// who answers.
  @Sendable package static func parseAddress(_ text: String) throws -> ServerArgument {
    guard ServerArgument(argument: text) == nil, !text.contains("@") || text.hasPrefix("unix:"), !text.contains("://"),
      let peer = PeerAddress("\(Fixed32())@\(text.withHost)")
    else { return try parse(text) }
    return ServerArgument(peer)
  }

  /// Refuses an address alone.
  package static func requireKeys(_ servers: [ServerArgument], option: String) throws {
    guard let server = servers.first(where: \.peer.lacksKey) else { return }
    throw ValidationError(
      "\(option) \(server.address): \(flaw(of: "\(server.address)")); if "
        + "you pass --base, the server's key is not needed")
  }

  private static func flaw(of text: String) -> String {
    let source = "the server prints its key and address after \"listening\" when it starts"
    if text.hasPrefix("http://") || text.hasPrefix("https://") {
      return "expected KEY@HOST:PORT, not an HTTP URL; \(source)"
    }
    let parts = text.split(separator: "@", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
    guard parts.count == 2, !parts[0].isEmpty else {
      let address = parts.last.flatMap { TransportAddress($0.withHost) == nil ? nil : $0 } ?? "HOST:PORT"
      return "the server's key is missing: write KEY@\(address); \(source)"
    }
    guard (try? KeyIdentifier.decode(parts[0])) != nil else {
      return "the text before the @ is not a valid server key; \(source)"
    }
    return "the address after the @ must be HOST:PORT with a port from 1 to 65535, [IPV6]:PORT or unix:PATH"
  }

  /// The servers in the settings, separated by white space or commas.
  public static func list(in settings: Settings) throws(ToolError) -> [ServerArgument] {
    guard let text = settings.value(.server) else { return [] }
    var servers: [ServerArgument] = []
    for word in ServerLists.servers(in: text) {
      guard let server = ServerArgument(argument: word) else {
        throw ToolError(
          .usage, "\(settings.place(of: .server)): invalid server address: \(word)",
          hint: flaw(of: word))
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
