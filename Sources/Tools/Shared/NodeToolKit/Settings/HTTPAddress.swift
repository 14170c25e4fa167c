import ArgumentParser
package import Transport
import TransportToolKit

/// Where the HTTP server listens: `HOST:PORT`, `unix:PATH`, or `PORT` for this machine alone. Also `http://HOST:PORT/`, the
/// form in which it is printed.
package struct HTTPAddress: ExpressibleByArgument {
  package let address: TransportAddress

  package init?(argument: String) {
    var text = argument[...]
    if text.hasPrefix("http://") { text = text.dropFirst(7).prefix { $0 != "/" } }
    guard let address = TransportAddress(String(text).withHost) else { return nil }
    self.address = address
  }
}

/// Where the HTTPS server listens: like ``HTTPAddress``, but with `https://`, and never a Unix socket.
package struct HTTPSAddress: ExpressibleByArgument {
  package let address: TransportAddress

  package init?(argument: String) {
    let text = argument.hasPrefix("https://") ? "http://" + argument.dropFirst(8) : argument
    guard !argument.hasPrefix("http://"), let address = HTTPAddress(argument: text)?.address, case .tcp = address else {
      return nil
    }
    self.address = address
  }
}
