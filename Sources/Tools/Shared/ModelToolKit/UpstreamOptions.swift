package import ArgumentParser
import Glibc
package import ToolKit
package import Upstream

/// The hub from which models are fetched.
package struct UpstreamOptions: ParsableArguments {
  @Option(
    name: .customLong("upstream"), help: ArgumentHelp("Fetch models from this hub: https://HOST.", valueName: "url"))
  package var address: String?

  @Option(
    name: .customLong("upstream-token"),
    help: ArgumentHelp("The file with an access token for the upstream hub.", valueName: "file"),
    completion: .file())
  var tokenFile: String?

  @Option(
    name: .customLong("upstream-redirect"),
    help: ArgumentHelp("Let the upstream hub redirect to this private address; repeatable.", valueName: "url"))
  var neighbours: [String] = []

  package init() {}

  package func validate() throws {
    for (name, isGiven) in [("--upstream-token", tokenFile != nil), ("--upstream-redirect", !neighbours.isEmpty)]
    where isGiven && address == nil { throw ValidationError("\(name) needs --upstream") }
    for (name, texts) in [("--upstream", [address].compactMap(\.self)), ("--upstream-redirect", neighbours)]
    where texts.contains(where: { WebAddress(ofHub: $0) == nil }) {
      // The text may have a password.
      throw ValidationError("\(name) takes an address such as https://hub.example.org, without a user or a query")
    }
  }

  /// Nil without `--upstream`.
  package func open() throws -> Upstream? {
    guard let hub = address.flatMap(WebAddress.init(ofHub:)) else { return nil }
    var probe = try ChildProcess("command -v curl", environment: [:], capturesErrors: true)
    guard probe.waitForEnd(until: .now + .seconds(60)) == 0 else {
      throw ToolError(
        .usage, "--upstream needs the program curl, which is not on the PATH", hint: "install the package curl")
    }
    return Upstream(
      Curl(
        hub: hub, token: try tokenFile.map(Self.token), neighbours: neighbours.compactMap(WebAddress.init(ofHub:)),
        run: Self.run))
  }

  private static func token(in path: String) throws -> String {
    var reader = try RecordReader(path: path, framing: .text)
    var words: [ArraySlice<UInt8>] = []
    while words.count < 2, let line = try reader.next() { words += line.split { $0 <= 32 } }
    guard words.count == 1, words[0].count <= 4_096, words[0].allSatisfy({ $0 < 127 && !#"\""#.utf8.contains($0) })
    else {
      throw ToolError(.usage, "\(path) must have one token, and nothing else")
    }
    return String(decoding: words[0], as: UTF8.self)
  }

  @Sendable private static func run(_ input: [UInt8], _ output: Curl.Sink) throws -> String? {
    var curl = try ChildProcess(Curl.command, environment: [:], capturesErrors: true)
    for end in [curl.input, curl.output, curl.errors] { _ = fcntl(end, F_SETFL, 0) }
    // F_SETPIPE_SZ, so that curl goes on while blocks are hashed.
    _ = fcntl(curl.output, 1031, 1 << 20)
    _ = write(curl.input, input, input.count)
    curl.closeInput()
    let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: 256 << 10, alignment: 16)
    defer { buffer.deallocate() }
    func drain(_ end: Int32, _ sink: Curl.Sink) throws {
      while case let count = read(end, buffer.baseAddress, buffer.count), count > 0 || count < 0 && errno == EINTR {
        try sink(UnsafeRawBufferPointer(rebasing: buffer[..<max(count, 0)]))
      }
    }
    var errors: [UInt8] = []
    try drain(curl.output, output)
    try drain(curl.errors) { errors += $0 }
    guard curl.waitForEnd(until: .now + .seconds(60)) != 0 else { return nil }
    return String(decoding: errors.prefix(300).prefix { $0 != 10 }, as: UTF8.self)
  }
}

extension UpstreamFailure {
  package func toolError(of hub: WebAddress) -> ToolError {
    switch self {
    case .noModel, .noRevision: ToolError(.negative, text(of: hub))
    case .gated: ToolError(.refused, text(of: hub))
    case .unavailable: ToolError(.temporary, text(of: hub), hint: "the same command goes on with what has arrived")
    case .wrong: ToolError(.integrity, text(of: hub))
    }
  }
}
