import ArgumentParser
import Transport

/// Where the HTTP server listens: `HOST:PORT`, `unix:PATH`, or `PORT` for this machine alone. Also `http://HOST:PORT/`, the
/// form in which it is printed.
struct HTTPAddress: ExpressibleByArgument {
  let address: TransportAddress

  init?(argument: String) {
    var text = argument[...]
    if text.hasPrefix("http://") { text = text.dropFirst(7).prefix { $0 != "/" } }
    let local = UInt16(text).map { TransportAddress.tcp(host: "127.0.0.1", port: Int($0)) }
    guard let address = local ?? TransportAddress(String(text)) else { return nil }
    self.address = address
  }
}
