import ArgumentParser
import HTTP
import RegistryHTTP
import RegistryNode
import ToolKit
import Transport
import TransportToolKit

/// Where the HTTP server listens, and for whom.
struct HTTPSetup {
  var endpoints: [HTTPServer.Endpoint]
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

  @OptionGroup var secure: HTTPSOptions

  @Option(
    name: .customLong("http-tokens"),
    help: ArgumentHelp("The file with the tokens of HTTP clients.", valueName: "file"),
    completion: .file())
  var tokenFile: String?

  @Option(
    name: .customLong("http-read"),
    help: ArgumentHelp(
      "Who may read over HTTP: anyone, or only clients with a token. By default, a "
        + "token is needed unless the database was made public. A private database always needs one.",
      valueName: "who"))
  var readers: Readers?

  @Option(
    name: .customLong("http-url"),
    help: ArgumentHelp("The public URL at which clients reach this server: https://HOST/PATH/.", valueName: "url"))
  var url: String?

  @Option(
    name: .customLong("http-uploads"),
    help: ArgumentHelp("The disk space for unfinished uploads of models (default: 500G).", valueName: "size"),
    transform: SizeArgument.space)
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
    name: .customLong("http-app-origin"),
    help: ArgumentHelp(
      "Let web pages from https://HOST read and write records with a token (CORS); repeatable.", valueName: "url"))
  var applicationOrigins: [String] = []

  @Option(
    name: .customLong("http-group"),
    help: ArgumentHelp("Let this group use the Unix socket of --http.", valueName: "group"))
  var group: SocketPermissions.Group?

  @Option(
    name: .customLong("http-mode"),
    help: ArgumentHelp(
      "The file mode of the Unix socket of --http (default: 600, or 660 with --http-group).", valueName: "mode"))
  var mode: SocketPermissions.Mode?

  func validate() throws {
    if case .unix(let path)? = listen?.address, path.hasPrefix("https://") {
      throw ValidationError("--http does not serve TLS; pass \(path) to --https instead")
    }
    let ofSocket = [("--http-group", group != nil), ("--http-mode", mode != nil)]
    let others = [
      ("--http-tokens", tokenFile != nil), ("--http-read", readers != nil), ("--http-url", url != nil),
      ("--http-uploads", uploadSize != nil), ("--http-connections", connectionCount != nil),
      ("--http-origin", !origins.isEmpty), ("--http-app-origin", !applicationOrigins.isEmpty),
    ]
    for (name, isGiven) in ofSocket where isGiven && !isUnix { throw ValidationError("\(name) needs --http unix:PATH") }
    for (name, isGiven) in others where isGiven && !isServed {
      throw ValidationError("\(name) needs --http or --https")
    }
    if let connectionCount, !(1...1_000_000).contains(connectionCount) {
      throw ValidationError("--http-connections must be a number from 1 to 1000000")
    }
    for (name, texts) in [("--http-origin", origins), ("--http-app-origin", applicationOrigins)] {
      guard let text = texts.first(where: { Origin(typed: $0) == nil }) else { continue }
      throw ValidationError(
        "\(name) must be an origin (scheme, host and port) such as https://app.example.org, not \(text)")
    }
    if let group, group.number == nil { throw ValidationError("this machine has no group \(group.name)") }
  }

  var addresses: [TransportAddress] { [listen?.address, secure.listen?.address].compactMap(\.self) }
  var isServed: Bool { !addresses.isEmpty }

  var uploadByteCount: UInt64 { uploadSize.map { UInt64($0.bytes) } ?? 500 << 30 }

  private var isUnix: Bool { if case .unix? = listen?.address { true } else { false } }

  /// Checks that the options and the settings fit together, and that the certificate is usable, without opening the file of tokens.
  func check() throws {
    if isServed { _ = try (access(Rights()), secure.endpoint()) }
  }

  /// Nil without `--http` and `--https`.
  func setup(_ rights: Rights) throws -> HTTPSetup? {
    guard isServed else { return nil }
    for address in addresses { try address.checkPlace() }
    var access = try access(rights)
    access.allowedOrigins = origins.compactMap(Origin.init(typed:))
    access.applicationOrigins = applicationOrigins.compactMap(Origin.init(typed:))
    return HTTPSetup(
      endpoints: [listen.map { HTTPServer.Endpoint($0.address) }, try secure.endpoint()].compactMap(\.self),
      access: access,
      permissions: SocketPermissions(group: group, mode: mode))
  }

  /// Without `--http-read`, the database's setting decides who may read. The client's address never does.
  private func access(_ rights: Rights) throws -> Access {
    let settings = try Settings()
    let url = self.url ?? settings.value(.httpURL)
    var publicAddress: PublicAddress?
    if let url {
      do { publicAddress = try PublicAddress(url) } catch {
        let place = self.url == nil ? settings.place(of: .httpURL) : "--http-url"
        throw ToolError(.usage, "\(place): invalid public URL: \(url)", hint: error.description)
      }
    }
    let chosen = try chosenReaders(settings)
    // No browser reaches a Unix socket, and without a public address nobody knows the names of a server for anyone.
    let checksHost = !isUnix && (publicAddress != nil || chosen == nil && listen?.address.isLocal == true)
    var access = Access(isOpen: chosen == .anyone, checksHost: checksHost, address: publicAddress)
    (access.permits, access.isPrivate) = ({ rights.current }, { rights.isPrivate })
    if chosen == nil { access.isChosenPublic = { rights.isChosenPublic } }
    return access
  }

  /// Whether the options or the settings say `--http-read anyone`.
  func opensReading() throws -> Bool { try isServed && chosenReaders(Settings()) == .anyone }

  private func chosenReaders(_ settings: Settings) throws -> Readers? {
    guard readers == nil, let text = settings.value(.httpRead) else { return readers }
    guard let chosen = Readers(rawValue: text) else {
      throw ToolError(.usage, "\(settings.place(of: .httpRead)): http-read must be token or anyone, not \(text)")
    }
    return chosen
  }
}
