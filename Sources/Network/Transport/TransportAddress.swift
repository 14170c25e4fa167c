internal import NIOCore

/// The address of a server: `HOST:PORT`, `[IPV6]:PORT`, or a Unix socket, written `unix:PATH` or as any text with a
/// slash.
public enum TransportAddress: Hashable, Sendable {
  /// A host name or IP address, and a port; 0 lets the system choose one.
  case tcp(host: String, port: Int)
  /// The path of a Unix socket.
  case unix(path: String)

  /// Instead of an address: the server is found by its key, with ``TransportLoop/dht``.
  public static let dht = TransportAddress.tcp(host: "", port: 0)

  /// Parses an address; nil when it is malformed.
  public init?(_ text: String) {
    if text.hasPrefix("unix:") || text.contains("/") {
      let path = text.hasPrefix("unix:") ? String(text.dropFirst(5)) : text
      guard !path.isEmpty else { return nil }
      self = .unix(path: path)
      return
    }
    guard let colon = text.lastIndex(of: ":"), let port = UInt16(text[text.index(after: colon)...]) else { return nil }
    var host = text[..<colon]
    if host.first == "[" {
      guard host.last == "]" else { return nil }
      host = host.dropFirst().dropLast()
    } else if host.contains(":") {
      return nil
    }
    guard !host.isEmpty else { return nil }
    self = .tcp(host: String(host), port: Int(port))
  }

  init(_ address: SocketAddress?) {
    switch address {
    case .unixDomainSocket: self = .unix(path: address?.pathname ?? "")
    case .v4, .v6: self = .tcp(host: address?.ipAddress ?? "", port: address?.port ?? 0)
    // A client that has already left has no address. It must not count as local.
    case nil: self = .tcp(host: "", port: 0)
    }
  }

  /// Whether only this machine can use the address: a Unix socket, or a loopback IP address. Names are not looked up;
  /// of these, only `localhost` counts.
  public var isLocal: Bool {
    switch self {
    case .unix: true
    case .tcp(let host, _): host == "localhost" || LoopbackNetwork.contains(host)
    }
  }

  /// Where a node listens by default: only on this machine, at a port below those that systems assign automatically.
  package static var standard: Self { .tcp(host: "127.0.0.1", port: standardPort) }
  package static let standardPort = 9737
}

extension TransportAddress: CustomStringConvertible {
  /// The text form, which parses to this address again.
  public var description: String {
    switch self {
    case .dht: "an unknown address"
    case .unix(let path): "unix:" + path
    case .tcp(let host, let port): host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)"
    }
  }
}
