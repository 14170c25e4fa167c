package import ArgumentParser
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

  package init(address: String?, tokenFile: String?, neighbours: [String]) {
    self.address = address
    self.tokenFile = tokenFile
    self.neighbours = neighbours
  }

  package func validate() throws {
    for (name, isGiven) in [("--upstream-token", tokenFile != nil), ("--upstream-redirect", !neighbours.isEmpty)]
    where isGiven && address == nil { throw ValidationError("\(name) needs --upstream") }
    for (name, texts) in [("--upstream", [address].compactMap(\.self)), ("--upstream-redirect", neighbours)]
    where texts.contains(where: { WebAddress(ofHub: $0) == nil }) {
      // The text may have a password.
      throw ValidationError(
        "\(name) must be a URL such as https://hub.example.org, without a user name or a query string")
    }
  }

  /// Nil without `--upstream`.
  package func open() throws -> Upstream? {
    guard let hub = address.flatMap(WebAddress.init(ofHub:)) else { return nil }
    guard let library = LibCurl() else {
      throw ToolError(.usage, "--upstream needs the library libcurl.so.4", hint: "install the package curl")
    }
    return Upstream(
      Curl(
        hub: hub, token: try tokenFile.map(Self.token), neighbours: neighbours.compactMap(WebAddress.init(ofHub:)),
        library: library))
  }

  private static func token(in path: String) throws -> String {
    var reader = try RecordReader(path: path, framing: .text)
    var words: [ArraySlice<UInt8>] = []
    while words.count < 2, let line = try reader.next() { words += line.split { $0 <= 32 } }
    guard words.count == 1, words[0].count <= 4_096, words[0].allSatisfy({ $0 < 127 && !#"\""#.utf8.contains($0) })
    else {
      throw ToolError(.usage, "the file \(path) must contain exactly one token, and nothing else")
    }
    return String(decoding: words[0], as: UTF8.self)
  }
}

extension UpstreamFailure {
  package func toolError(of hub: WebAddress) -> ToolError {
    switch self {
    case .noModel, .noRevision: ToolError(.negative, text(of: hub))
    case .gated, .misconfigured, .unsupported: ToolError(.refused, text(of: hub))
    case .unavailable, .limited:
      ToolError(.temporary, text(of: hub), hint: "run the same command again to resume the download")
    case .wrong: ToolError(.integrity, text(of: hub))
    }
  }
}
