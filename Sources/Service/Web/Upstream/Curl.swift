import Basics
import Glibc
import HTTP

/// Makes requests through the program `curl`, which knows TLS, certificates and proxies (docs/internals/adr/0046).
package struct Curl: Sendable {
  package typealias Sink = (UnsafeRawBufferPointer) throws -> Void
  /// Runs ``command`` with an input, and gives its output to a sink.
  ///
  /// - Returns: what has gone wrong, in curl's words; nil if nothing has.
  package typealias Run = @Sendable (_ input: [UInt8], _ output: Sink) throws -> String?

  struct Head {
    let address: WebAddress
    let status: Int
    let fields: [(name: String, value: String)]

    subscript(name: String) -> String? { fields.last { $0.name == name }?.value }
  }

  /// Reads no file of settings. On the input, other users of the machine cannot see the token.
  package static let command = "exec curl -q -K -"
  private static let (maximumHeadByteCount, maximumRedirectCount) = (256 << 10, 8)

  package let hub: WebAddress
  private let token: String?
  private let neighbours: Set<String>
  private let run: Run

  /// - Parameter neighbours: the places in private networks to which the hub may redirect.
  package init(hub: WebAddress, token: String?, neighbours: [WebAddress], run: @escaping Run) {
    (self.hub, self.token, self.neighbours, self.run) = (hub, token, Set(neighbours.map(\.origin)), run)
  }

  /// Follows redirects itself, to judge each one.
  ///
  /// - Parameters:
  ///   - start: the first byte to ask for; nil for a short answer, which must end within a minute.
  ///   - open: gets the last head, and returns the sink for its body.
  func get(_ first: WebAddress, from start: UInt64? = nil, _ open: (Head) throws -> Sink) throws {
    struct Redirect: Error { let reference: String }
    var address = first
    for _ in 0...Self.maximumRedirectCount {
      do {
        return try request(address, from: start) { head in
          if [301, 302, 303, 307, 308].contains(head.status) { throw Redirect(reference: head["location"] ?? "") }
          return try open(head)
        }
      } catch let redirect as Redirect { address = try follow(redirect.reference, from: address) }
    }
    throw UpstreamFailure.wrong("redirects more than \(Self.maximumRedirectCount) times")
  }

  func follow(_ reference: String, from address: WebAddress) throws -> WebAddress {
    guard !reference.isEmpty, let next = address.following(reference) else {
      throw UpstreamFailure.wrong(
        "leads to something that is not an HTTP address: \(reference.prefix(60).prefix { $0 != "?" })")
    }
    guard next.isSecure || !address.isSecure else { throw UpstreamFailure.wrong("leads from HTTPS to \(next.origin)") }
    return next
  }

  private func settings(for address: WebAddress, from start: UInt64?) throws -> [UInt8] {
    func seconds(_ count: Int) -> Int { max(1, TimeScale.scaled(count)) }
    var lines = [
      "url \"\(address)\"", "globoff", "include", "suppress-connect-headers", "silent", "show-error", "no-buffer",
      "proto \"=http,https\"", "user-agent hypertools/\(Version.current)", "connect-timeout \(seconds(20))",
      "speed-limit 1",
      "speed-time \(seconds(30))",
    ]
    if start == nil { lines.append("max-time \(seconds(60))") }
    if let start, start > 0 { lines.append("range \(start)-") }
    if address.origin == hub.origin {
      if let token { lines.append("header \"Authorization: Bearer \(token)\"") }
    } else if !neighbours.contains(address.origin) {
      guard let found = Networks.outerAddresses(of: address.host) else {
        throw UpstreamFailure.wrong(
          "leads to \(address.origin), which is in a private network; --upstream-redirect \(address.origin) allows that"
        )
      }
      // Curl must not ask for the name again, and get another answer. Behind a proxy, only that may know it.
      let hasProxy = (address.isSecure ? ["https_proxy", "HTTPS_PROXY"] : ["http_proxy"]) + ["all_proxy", "ALL_PROXY"]
      guard !found.isEmpty || hasProxy.contains(where: { getenv($0)?.pointee ?? 0 != 0 }) else {
        throw UpstreamFailure.unavailable("leads to \(address.host), which has no address")
      }
      if !found.isEmpty, !address.host.hasPrefix("[") {
        lines.append("resolve \"\(address.host):\(address.port):\(found.prefix(32).joined(separator: ","))\"")
      }
    }
    return Array(lines.map { $0 + "\n" }.joined().utf8)
  }

  private func request(_ address: WebAddress, from start: UInt64?, _ open: (Head) throws -> Sink) throws {
    var (text, sink) = ([UInt8](), Sink?.none)
    let trouble = try run(settings(for: address, from: start)) { bytes in
      var rest = bytes[...]
      while sink == nil, let byte = rest.popFirst() {
        if byte != 13 { text.append(byte) }
        guard text.count < Self.maximumHeadByteCount else { throw UpstreamFailure.wrong("sends an endless header") }
        guard text.suffix(2) == [10, 10] else { continue }
        let head = Self.head(exchange(&text, with: []), of: address)
        if !(100..<200).contains(head.status) { sink = try open(head) }
      }
      if !rest.isEmpty { try sink?(UnsafeRawBufferPointer(rebasing: rest)) }
    }
    guard trouble == nil, sink != nil else {
      throw UpstreamFailure.unavailable(
        "\(sink == nil ? "does not answer" : "breaks off"): \(trouble ?? "there is no header")")
    }
  }

  private static func head(_ text: [UInt8], of address: WebAddress) -> Head {
    let lines = text.split(separator: 10).map { String(decoding: $0, as: UTF8.self) }
    return Head(
      address: address, status: lines.first?.split(separator: " ").dropFirst().first.flatMap { Int($0) } ?? 0,
      fields: lines.dropFirst().map { line in
        let name = line.prefix { $0 != ":" }
        return (name.lowercased(), String(line.dropFirst(name.count + 1).trimmingPrefix(while: \.isWhitespace)))
      })
  }
}
