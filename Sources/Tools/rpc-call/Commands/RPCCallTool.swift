import ArgumentParser
import CompactEncoding
import Glibc
import HypercoreCrypto
import Hyperschema
import JSON
import RegistryCalls
import SchemaToolKit
import Tables
import ToolKit
import Transport
import TransportToolKit

/// `rpc-call(1)`: calls one method on one of several servers.
@main
struct RPCCallTool: ToolCommand {
  static let configuration = CommandConfiguration(
    commandName: "rpc-call",
    abstract: "Read and write records, or call any other method of a running node.",
    usage: """
      rpc-call [<options>] <method> [<json>]
      rpc-call [<options>] --batch <method>
      rpc-call [<options>] --ping
      rpc-call --make-identity <file>
      """,
    discussion: """
      Common methods: put-entry, get-entry, list-entries, delete-entry, status.
      For your own collections, use put-, patch-, get-, list- and delete-NAME.
      """,
    version: Version.current)

  @Option(
    name: [.customLong("server"), .customLong("peer")],
    help: ArgumentHelp(
      "A server: KEY@HOST:PORT, KEY@unix:PATH, or KEY with --dht; repeatable (default: $HYPERTOOLS_SERVER).",
      valueName: "server"), transform: ServerArgument.parseAddress)
  var servers: [ServerArgument] = []

  @Option(
    name: [.customShort("s"), .customLong("store"), .customLong("storage")],
    help: ArgumentHelp(
      "Call the node of this store, if no server is given (default: "
        + "$HYPERTOOLS_STORE, else ~/.local/share/hypertools).",
      valueName: "dir"), completion: .directory)
  var store: String?

  @OptionGroup var dht: DHTOptions
  @OptionGroup var registry: BaseOptions
  @OptionGroup var identity: Identity
  @OptionGroup var channel: ChannelOptions

  @Option(
    name: .customLong("make-identity"),
    help: ArgumentHelp("Create an identity file, and print its caller key.", valueName: "file"),
    completion: .file())
  var newIdentity: String?

  @Option(
    name: .customLong("timeout"),
    help: ArgumentHelp("The time limit of a call, all attempts included (default: 10s).", valueName: "time"))
  var timeout: DurationArgument?

  @Option(name: .customLong("retries"), help: ArgumentHelp("How many times to retry after a failure.", valueName: "n"))
  var retries = 3

  @OptionGroup var guarantees: GuaranteeOptions

  @Flag(name: .customLong("batch"), help: "Make a call for each JSON line or CSV row of standard input.")
  var batch = false

  @Flag(
    name: .customLong("keep-going"),
    help: "With --batch: report invalid requests, and send all others.")
  var keepGoing = false

  @Flag(name: .customLong("check"), help: "With --batch: check all requests, and send none.")
  var check = false

  @OptionGroup var dialect: TableDialect.Options

  @OptionGroup var write: WriteOptions
  @OptionGroup var list: ListCallOptions

  @Flag(name: .customLong("raw"), help: "Send standard input as the request, and print the reply, both as raw bytes.")
  var raw = false

  @Flag(name: .customLong("binary"), help: "With --raw: write binary data even to a terminal.")
  var binary = false

  @Flag(name: .customLong("ping"), help: "Show how fast each server answers.")
  var ping = false

  @Option(
    name: .customLong("schema"),
    help: ArgumentHelp("The folder whose schema.json defines the types of --request and --response.", valueName: "dir"),
    completion: .directory)
  var schema: String?

  @OptionGroup var hyperschema: HyperschemaOption

  @Option(
    name: .customLong("request"),
    help: ArgumentHelp("The type in --schema with which requests are encoded.", valueName: "type"))
  var requestType: String?

  @Option(
    name: .customLong("response"),
    help: ArgumentHelp("The type in --schema with which replies are decoded.", valueName: "type"))
  var replyType: String?

  @Flag(name: .customLong("progress"), help: "Show progress even if standard error is not a terminal.")
  var progress = false

  @OptionGroup var output: OutputOptions

  @Argument(help: "The method to call, such as status.")
  var method: String?

  @Argument(help: "The request as JSON (default: standard input, if a request is needed); - means --batch.")
  var json: String?

  /// A shell makes several words of JSON without quotes, at its spaces and commas.
  @Argument(help: ArgumentHelp("Further words, which are refused.", visibility: .private))
  var surplus: [String] = []

  private var isBatch: Bool { batch || json == "-" }

  func validate() throws {
    if let word = surplus.first { throw ValidationError("unexpected argument '\(word)'; \(SingleRequest.quotingHint)") }
    if registry.base == nil { try ServerArgument.requireKeys(servers, option: "--server") }
    if store == "" { throw ValidationError("--store must not be empty") }
    if retries < 0 { throw ValidationError("--retries must be at least 0") }
    if timeout?.milliseconds == 0 { throw ValidationError("--timeout must be above 0") }
    if newIdentity != nil {
      guard method == nil, !ping, !raw, !isBatch else {
        throw ValidationError("--make-identity cannot be combined with a method, --ping, --raw or --batch")
      }
      return
    }
    if ping {
      guard method == nil, !raw, !isBatch else {
        throw ValidationError("--ping cannot be combined with a method, --raw or --batch")
      }
      return
    }
    guard let method, !method.isEmpty else { throw ValidationError("the name of the method to call is missing") }
    try guarantees.validate(method)
    if batch, json != nil, json != "-" {
      throw ValidationError("--batch reads its requests from standard input, so do not give a request as an argument")
    }
    if raw, isBatch || json != nil {
      throw ValidationError(
        "--raw reads one request from standard input, so it cannot be combined with --batch or a request argument")
    }
    if raw, schema != nil || requestType != nil || replyType != nil {
      throw ValidationError("--raw cannot be combined with --schema, --request or --response")
    }
    if keepGoing || check, !isBatch { throw ValidationError("--keep-going and --check need --batch") }
    if dialect.hasShortRows, !isBatch { throw ValidationError("--short-rows needs --batch") }
    if dialect.encoding.given != nil, raw || json != nil && !isBatch {
      throw ValidationError(
        "--encoding is for requests on standard input, so it cannot be combined with --raw or a request argument")
    }
    if list.list.isExact, !isBatch, !list.list.csv { throw ValidationError("--exact needs --csv or --batch") }
    if write.isAtomic, !isBatch || keepGoing {
      throw ValidationError("--atomic needs --batch, and cannot be combined with --keep-going")
    }
    if write.ifUnchanged != nil, isBatch || write.ifAbsent {
      throw ValidationError("--if-unchanged cannot be combined with --batch or --if-absent")
    }
    if write.returns, guarantees.wait == .stored {
      throw ValidationError("--return cannot be combined with --wait stored")
    }
    if write.isGiven, raw || schema != nil || requestType != nil || replyType != nil {
      throw ValidationError(
        "\(write.returns ? "--return" : "--if-absent, --if-unchanged and --atomic") "
          + "cannot be combined with --raw, --schema, --request or --response")
    }
    if list.isGiven,
      isBatch || raw || write.isGiven || requestType != nil || replyType != nil || list.list.csv && output.json
    {
      throw ValidationError(
        "conflicting options: query options, such as --where, cannot be combined with --batch, --raw, "
          + "--request, --response or options for writes; --csv cannot be combined with --json")
    }
    if binary, !raw { throw ValidationError("--binary needs --raw") }
    try hyperschema.validate(folder: schema, option: "--schema")
    if schema != nil, requestType == nil, replyType == nil {
      throw ValidationError("--schema needs --request, --response or both")
    }
  }

  func run() throws {
    if let newIdentity {
      let output = Output.standard()
      try output.line(self.output.text(KeyFile.create(newIdentity).publicKey))
      return try output.flush()
    }
    let once = guarantees.once
    do {
      let status = try call(once)
      guard let ending = once.ending(status) else { Glibc.exit(status.rawValue) }
      Messages.hint(ending.hint)
      Glibc.exit(ending.status.rawValue)
    } catch let error as ToolError {
      guard let ending = once.ending(error.status) else { throw error }
      throw ToolError(ending.status, error.message, hints: error.hints + [ending.hint])
    }
  }

  private func call(_ once: OnceKey) throws -> ExitStatus {
    if ping { return try PingCommand(settings: callSettings(), options: output).run() }
    if raw { return try RawCall(settings: callSettings(once), force: binary).run() }
    let method = method ?? ""
    let coding = try BinaryCoding(method, schema: loadSchema(), request: requestType, reply: replyType)
    var dialect = TableDialect(dialect, hasExactCells: list.list.isExact)
    dialect.isForced = write.isForced
    var single = try SingleRequest(method, argument: isBatch ? nil : json, dialect: dialect)
    if !isBatch { try single.takeQueryFromPipe() }
    let lookup = try MethodLookup(
      check ? checkSettings(coding) : callSettings(once), coding, form: write.form(),
      hasRequest: isBatch || json != nil && !list.isGiven,
      rewritesKeys: output.hex)
    if list.isGiven {
      return try ListCall(lookup: lookup, asked: list, options: output).run(single.query())
    }
    guard isBatch else { return try SingleCall(lookup: lookup, options: output).run(single) }
    let input = RequestInput(lookup.coding, dialect: dialect)
    if check { return try BatchCheck(lookup: lookup, options: output, isAtomic: write.isAtomic).run(input) }
    if write.isAtomic { return try AtomicWrite.run(input, lookup, options: output) }
    return try BatchCalls(lookup: lookup, options: output, showsProgress: progress, keepsGoing: keepGoing).run(input)
  }

  /// A check needs a server only to learn the schema of another database.
  private func checkSettings(_ coding: BinaryCoding) throws -> CallSettings {
    do { return try callSettings(needsServer: false) } catch  where coding.isOfRegistry || coding.hasNamedTypes {
      return CallSettings(
        servers: [], identity: .random(), method: method ?? "", timeoutMilliseconds: 0, retryCount: 0)
    }
  }

  private func callSettings(_ once: OnceKey? = nil, needsServer: Bool = true) throws -> CallSettings {
    let settings = try Settings()
    var servers = servers
    // The command line counts for more than a setting.
    if servers.isEmpty, store == nil || registry.base != nil { servers = try ServerArgument.list(in: settings) }
    let local = servers.isEmpty && registry.base == nil ? try LocalNode(store, settings) : nil
    if let local, needsServer || local.hasSocket { servers = [local.server] }
    guard try !servers.isEmpty || !needsServer || registry.base != nil && !dht.nodes().isEmpty else {
      let hint =
        "use --server KEY@HOST:PORT or set "
        + "\(Settings.Name.server.variable); for a node on this machine, use --store DIR"
      throw ToolError(
        .usage, "no server was given", hint: registry.base == nil ? hint : "use --server HOST:PORT, or --dht NODES")
    }
    var timeout = timeout
    if timeout == nil, let text = settings.value(.timeout) {
      timeout = DurationArgument(argument: text)
      guard let timeout, timeout.milliseconds > 0 else { throw settings.noTime(text) }
    }
    let keyPair = try Identity.keyPair()
    if registry.base != nil {
      servers = try NodeSearch.run(
        registry, servers, dht, toCall: method ?? "", timeoutMilliseconds: timeout?.milliseconds ?? 10_000)
    }
    if servers.contains(where: { $0.address == .dht }) { try TransportLoop.main.find(servers, in: dht) }
    let defaults = try guarantees.defaults(settings, needsOutcome: write.returns)
    let writes = RegistryMethod.writes(method ?? "")
    return CallSettings(
      servers: servers, identity: keyPair ?? local?.keyPair ?? .random(), method: method ?? "",
      timeoutMilliseconds: UInt64(timeout?.milliseconds ?? 10_000), retryCount: retries,
      waitsUntilSigned: guarantees.waitsUntilSigned || defaults.wait == .signed && writes && !raw,
      consistency: guarantees.consistency, defaults: defaults,
      once: once?.isActive == true || servers.count > 1 && writes ? once : nil,
      isStream: isBatch && !write.isAtomic, hasKeptIdentity: keyPair != nil, isOfStore: local != nil,
      channel: channel.channel)
  }

  private func loadSchema() throws(ToolError) -> Schema? {
    guard let schema else { return nil }
    return try SchemaFile(in: schema, hyperschema, status: .usage).schema
  }
}
