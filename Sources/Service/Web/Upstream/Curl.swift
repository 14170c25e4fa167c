import Basics
import Glibc

/// Makes HTTP requests to a hub, and decides where its redirects may lead and who gets the token.
package struct Curl: Sendable {
  package typealias Sink = (UnsafeRawBufferPointer) throws -> Void

  struct Head {
    let address: WebAddress
    let status: Int
    let fields: [(name: String, value: String)]

    subscript(name: String) -> String? { fields.last { $0.name == name }?.value }
  }

  enum Request {
    /// For a short answer, which must end within a minute. With a form, the method is `POST`.
    case api(form: String? = nil)
    /// The range is such as `5-` or `0-9`. An impatient request gives up on silence as soon as a client would.
    case file(range: String?, isImpatient: Bool)
  }

  private static let (maximumHeadByteCount, maximumRedirectCount) = (256 << 10, 8)

  package let hub: WebAddress
  private let token: String?
  private let neighbours: Set<String>
  private let library: LibCurl
  private let hosts = HostResolver()

  var hasToken: Bool { token != nil }

  /// - Parameter neighbours: the places in private networks to which the hub may redirect.
  package init(hub: WebAddress, token: String?, neighbours: [WebAddress], library: LibCurl) {
    (self.hub, self.token, self.neighbours, self.library) = (hub, token, Set(neighbours.map(\.origin)), library)
  }

  /// Follows redirects itself, to judge each one.
  ///
  /// - Parameter open: gets the last head, and returns the sink for its body.
  func send(_ request: Request, to first: WebAddress, _ open: @escaping (Head) throws -> Sink) throws {
    var address = first
    for _ in 0...Self.maximumRedirectCount {
      var (reference, room) = (String?.none, Self.maximumHeadByteCount)
      try perform(request, address) { head in
        guard [301, 302, 303, 307, 308].contains(head.status) else { return try open(head) }
        reference = head["location"] ?? ""
        // The body is read so that the connection can be used again.
        return {
          room -= $0.count
          if room < 0 { throw UpstreamFailure.wrong("sent a redirect whose body is too long") }
        }
      }
      guard let reference else { return }
      address = try follow(reference, from: address)
    }
    throw UpstreamFailure.wrong("redirects more than \(Self.maximumRedirectCount) times")
  }

  func follow(_ reference: String, from address: WebAddress) throws -> WebAddress {
    guard !reference.isEmpty, let next = address.following(reference) else {
      throw UpstreamFailure.wrong(
        "redirects or links to something that is not an HTTP address: \(reference.prefix(60).prefix { $0 != "?" })")
    }
    guard next.isSecure || !address.isSecure else {
      throw UpstreamFailure.wrong("redirects or links from HTTPS to the insecure address \(next.origin)")
    }
    return next
  }

  private func options(for request: Request, _ address: WebAddress) throws -> [LibCurl.Option: LibCurl.Value] {
    func seconds(_ count: Int) -> LibCurl.Value { .number(max(1, TimeScale.scaled(count))) }
    var options: [LibCurl.Option: LibCurl.Value] = [
      .url: .text("\(address)"), .userAgent: .text("hypertools/\(Version.current)"), .noSignal: .number(1),
      .suppressConnectHeaders: .number(1), .bufferSize: .number(256 << 10), .connectionCount: .number(2),
      .connectionAge: .number(20), .connectTimeout: seconds(20), .lowSpeedLimit: .number(1), .lowSpeedTime: seconds(30),
    ]
    // The program curl reads these variables, but its library does not.
    options[.caFile] = environment("CURL_CA_BUNDLE", "SSL_CERT_FILE").map { .text($0) }
    options[.caFolder] = environment("SSL_CERT_DIR").map { .text($0) }
    switch request {
    case .api(let form): (options[.timeout], options[.form]) = (seconds(60), form.map { .text($0) })
    case .file(let range, let isImpatient):
      options[.range] = range.map { .text($0) }
      if isImpatient { (options[.connectTimeout], options[.lowSpeedTime]) = (seconds(9), seconds(9)) }
    }
    if address.origin == hub.origin {
      options[.header] = token.map { .list("Authorization: Bearer \($0)") }
    } else if !neighbours.contains(address.origin) {
      // Curl must not ask for the name again, and get another answer.
      switch try hosts.route(to: address) {
      case .proxy: options[.noProxy] = .text("")
      case .addresses(let found) where !address.host.hasPrefix("["):
        options[.resolve] = .list("\(address.host):\(address.port):\(found.prefix(32).joined(separator: ","))")
      case .addresses: break
      }
    }
    return options
  }

  private func perform(_ request: Request, _ address: WebAddress, _ open: @escaping (Head) throws -> Sink) throws {
    var (lines, room, sink) = ([String](), Self.maximumHeadByteCount, Sink?.none)
    do {
      try library.perform(options(for: request, address)) { bytes in
        room -= bytes.count
        guard room > 0 else { throw UpstreamFailure.wrong("sent response headers that are too long") }
        guard sink == nil, case let line = bytes.prefix(while: { $0 != 10 && $0 != 13 }) else { return }
        guard line.isEmpty else { return lines.append(String(decoding: line, as: UTF8.self)) }
        let head = Self.head(exchange(&lines, with: []), of: address)
        if !(100..<200).contains(head.status) { sink = try open(head) }
      } body: {
        try sink?($0)
      }
      if sink == nil { throw LibCurl.Failure(code: 52, text: "the response has no headers", proxyStatus: 0) }
    } catch let error as LibCurl.Failure { throw failure(error, at: address, hasAnswered: sink != nil) }
  }

  private static func head(_ lines: [String], of address: WebAddress) -> Head {
    Head(
      address: address, status: lines.first?.split(separator: " ").dropFirst().first.flatMap { Int($0) } ?? 0,
      fields: lines.dropFirst().map { line in
        let name = line.prefix { $0 != ":" }
        return (name.lowercased(), String(line.dropFirst(name.count + 1).trimmingPrefix(while: \.isWhitespace)))
      })
  }
}

/// The value of the first of these environment variables that is set and not empty.
func environment(_ names: String...) -> String? {
  names.lazy.compactMap { getenv($0).map { String(cString: $0) } }.first { !$0.isEmpty }
}
