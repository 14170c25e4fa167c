import ArgumentParser
import RegistryHTTP
import RegistryNode
import ToolKit
import Transport
import TransportToolKit

/// Where the HTTP server listens, and for whom.
struct HTTPSetup {
  var address: TransportAddress
  var access: Access
  var permissions: SocketPermissions
}

/// Where HTTP requests are answered, and for whom.
struct HTTPOptions: ParsableArguments {
  /// Who may read. The server cannot tell the clients of a proxy from local ones, so there is no choice between them.
  enum Readers: String, ExpressibleByArgument, CaseIterable {
    case token
    case anyone
  }

  @Option(
    name: .customLong("http"),
    help: ArgumentHelp("Serve the web UI and the HTTP API on HOST:PORT.", valueName: "address"))
  var listen: HTTPAddress?

  @Option(
    name: .customLong("http-tokens"),
    help: ArgumentHelp("The file with the tokens of HTTP clients.", valueName: "file"),
    completion: .file())
  var tokenFile: String?

  @Option(
    name: .customLong("http-read"),
    help: ArgumentHelp(
      "Who may read over HTTP (default: token if other machines can reach the server, else this machine).",
      valueName: "who"))
  var readers: Readers?

  @Option(
    name: .customLong("http-url"),
    help: ArgumentHelp("The public URL of this server behind a proxy: https://HOST/PATH/.", valueName: "url"))
  var url: String?

  @Option(
    name: .customLong("http-uploads"),
    help: ArgumentHelp("The space for unfinished uploads of models (default: 500G).", valueName: "size"))
  var uploadSize: SizeArgument?

  @Option(
    name: .customLong("http-connections"),
    help: ArgumentHelp("The maximum number of HTTP connections (default: 4096).", valueName: "n"))
  var connectionCount: Int?

  @Option(
    name: .customLong("http-origin"),
    help: ArgumentHelp("Let web pages from https://HOST read models (CORS); repeatable.", valueName: "url"))
  var origins: [String] = []

  @Option(
    name: .customLong("http-group"),
    help: ArgumentHelp("Let this group use the Unix socket of --http.", valueName: "group"))
  var group: SocketPermissions.Group?

  @Option(
    name: .customLong("http-mode"),
    help: ArgumentHelp(
      "The file mode of the Unix socket of --http (default: 600, with a group 660).", valueName: "mode"))
  var mode: SocketPermissions.Mode?

  func validate() throws {
    let ofSocket = [("--http-group", group != nil), ("--http-mode", mode != nil)]
    let others = [
      ("--http-tokens", tokenFile != nil), ("--http-read", readers != nil), ("--http-url", url != nil),
      ("--http-uploads", uploadSize != nil), ("--http-connections", connectionCount != nil),
      ("--http-origin", !origins.isEmpty),
    ]
    for (name, isGiven) in ofSocket where isGiven && !isUnix { throw ValidationError("\(name) needs --http unix:PATH") }
    for (name, isGiven) in others where isGiven && listen == nil { throw ValidationError("\(name) needs --http") }
    if let connectionCount, !(1...1_000_000).contains(connectionCount) {
      throw ValidationError("--http-connections takes 1 to 1000000")
    }
    if let text = origins.first(where: { Origin(typed: $0) == nil }) {
      throw ValidationError(
        "--http-origin takes the scheme, host and port of a page, as in https://app.example.org, not \(text)")
    }
    if let group, group.number == nil { throw ValidationError("this machine has no group \(group.name)") }
  }

  var uploadByteCount: UInt64 { uploadSize.map { UInt64($0.bytes) } ?? 500 << 30 }

  private var isUnix: Bool { if case .unix? = listen?.address { true } else { false } }

  /// Checks that the options and the settings fit together, without opening the file of tokens.
  ///
  /// - Parameter hasRights: whether tokens may come from a permissions file or from grants.
  func check(hasRights: @autoclosure () -> Bool) throws {
    if let listen { _ = try access(at: listen.address, hasRights) }
  }

  /// Nil without `--http`.
  func setup(_ rights: Rights, hasRights: @autoclosure () -> Bool) throws -> HTTPSetup? {
    guard let address = listen?.address else { return nil }
    try address.checkPlace()
    var access = try access(at: address, hasRights)
    (access.permits, access.isPrivate) = ({ rights.current }, { rights.isPrivate })
    access.allowedOrigins = origins.compactMap(Origin.init(typed:))
    return HTTPSetup(
      address: address, access: access,
      permissions: SocketPermissions(group: group, mode: mode))
  }

  /// Other machines need a token even to read, unless the operator says otherwise.
  private func access(at address: TransportAddress, _ hasRights: () -> Bool) throws -> Access {
    let settings = try Settings()
    let url = self.url ?? settings.value(.httpURL)
    var publicAddress: PublicAddress?
    if let url {
      do { publicAddress = try PublicAddress(url) } catch {
        let place = self.url == nil ? settings.place(of: .httpURL) : "--http-url"
        throw ToolError(.usage, "\(place): not a public address: \(url)", hint: error.description)
      }
    }
    let chosen = try chosenReaders(settings)
    let reached = url ?? (address.isLocal ? nil : "\(address)")
    let needsToken = chosen.map { $0 == .token } ?? (reached != nil)
    if needsToken, tokenFile == nil, !hasRights() {
      let cause = reached.map { "other machines can reach \($0)" } ?? "the server needs a token for reading"
      throw ToolError(
        .usage, "\(cause), but no option names the tokens of those who may use it",
        hints: [
          RPCServe.grantHint,
          "--http-tokens FILE names a file of tokens, which `registry-admin make-token FILE NAME` writes",
          "--http-read anyone lets all who can reach the server read",
        ] + (address.isLocal ? [] : ["--http 127.0.0.1:8080 lets only this machine read, without a token"]))
    }
    // No browser reaches a Unix socket, and without a public address nobody knows the names of a server for anyone.
    let checksHost = !isUnix && (chosen == nil || publicAddress != nil)
    return Access(isOpen: !needsToken, checksHost: checksHost, address: publicAddress)
  }

  private func chosenReaders(_ settings: Settings) throws -> Readers? {
    guard readers == nil, let text = settings.value(.httpRead) else { return readers }
    guard let chosen = Readers(rawValue: text) else {
      throw ToolError(.usage, "\(settings.place(of: .httpRead)): http-read is token or anyone, not \(text)")
    }
    return chosen
  }
}
