import ByteCoding
import HypercoreCrypto
package import JSON
package import Logging
import Registry
import RegistryNode
package import Remedies
import Synchronization
import Transport

/// Puts what happens at a node into words, for people or as JSON objects.
package final class Reporter: Sendable {
  package enum Message: Sendable {
    /// A line that scripts read as it is.
    case bare(String)
    case note(String)
    case warning(String)
    case error(String)
    case hint(String)
    case json(JSONObject)
  }

  let isVerbose: Bool
  private let isJSON: Bool
  private let write: @Sendable (Message) -> Void
  /// Whether each peer was connected when its state was last reported.
  private let state = Mutex<[PeerAddress: Bool]>([:])
  private let lastRefusals = Mutex<[Refused: ContinuousClock.Instant]>([:])
  private let names = Mutex(NamesByKey())

  /// - Parameter write: called on any thread.
  package init(isVerbose: Bool, isJSON: Bool, write: @escaping @Sendable (Message) -> Void) {
    (self.isVerbose, self.isJSON, self.write) = (isVerbose, isJSON, write)
  }

  package var logger: Logger { Logger(label: "node") { _ in ReporterLog(self) } }

  /// Reports the address at which the server can be reached.
  func listening(_ address: TransportAddress, key: Fixed32) {
    let server = "\(KeyIdentifier.encode(key))@\(address)"
    say("listening \(server)", ["event": "listening", "server": .string(server)], isBare: true)
  }

  /// Reports that the default address cannot be used.
  func fellBack(_ standard: TransportAddress, because reason: String, to address: TransportAddress) {
    notice(
      "cannot listen on \(standard) (\(reason)), so using \(address) this time; pass --listen to set a fixed address",
      event: "other-address")
  }

  /// Reports that the node has no way to find others.
  func foundNoPeers() {
    guard !isJSON else { return }
    write(
      .hint(
        "to connect to another node, pass --peer with the KEY@ADDRESS that the "
          + "other node prints, or give both nodes the same --dht"))
  }

  /// Reports an address of the HTTP server.
  func listening(http text: String) {
    let event = text.hasPrefix("https:") ? "https" : "http"
    say("listening \(text)", ["event": .string(event), "address": .string(text)], isBare: true)
  }

  /// Reports whether others can find the server by its key alone.
  func announced(_ key: Fixed32, _ failure: DHTFailure?) {
    let text = KeyIdentifier.encode(key)
    guard let failure else {
      return say("listening \(text)", ["event": "listening", "server": .string(text)], isBare: true)
    }
    problem("others cannot find this server by its key yet: \(failure)", hint: failure.nextStep)
  }

  /// Reports the UDP port, and whether new peers can reach it.
  func reachable(_ reach: DHTReach) {
    say(reach.line, ["event": "reachable", "kind": .string(reach.kind.rawValue), "port": .integer(Int64(reach.port))])
  }

  func opened(_ peer: Peer) {
    guard isVerbose else { return }
    let key = KeyIdentifier.encode(peer.publicKey)
    say(
      "opened connection to \(key) at \(peer.address)",
      ["event": "opened", "key": .string(key), "address": .string("\(peer.address)")])
  }

  func closed(_ peer: Peer, _ reason: TransportError) {
    guard isVerbose else { return }
    let key = KeyIdentifier.encode(peer.publicKey)
    say(
      "closed connection to \(key): \(reason)",
      ["event": "closed", "key": .string(key), "reason": .string("\(reason)")])
  }

  func happened(_ event: NodeEvent, _ node: RegistryNode) {
    switch event {
    case .becameIndexer:
      notice("I have become an indexer to the autobase", event: "indexer", isBare: true)
      reportKeys(node)
    case .ceasedToBeIndexer: notice("I am no longer an indexer of the autobase", event: "non-indexer")
    case .becameWriter: if isVerbose { notice("I have become a writer of the autobase", event: "writable") }
    case .ceasedToBeWriter: notice("I am no longer a writer of the autobase", event: "unwritable")
    case .viewMoved:
      guard let key = try? node.status().viewKey else { return }
      let text = KeyIdentifier.encode(key)
      say("the database view key is now \(text)", ["event": "view", "viewKey": .string(text)])
    case .fastForward(let from, let to):
      say(
        "fast-forward: skipping ahead in the system log from length \(from) to \(to)",
        ["event": "fast-forward", "from": .integer(Int64(from)), "to": .integer(Int64(to))])
    case .refusedLog(let key):
      let text = KeyIdentifier.encode(key)
      say(
        "a peer asks for the log \(text), which does not belong to the "
          + "registry; to let peers download it, pass --share \(text)",
        ["event": "unshared", "log": .string(text)])
    case .introduced(let card):
      // Later messages show the name next to the node's keys.
      names.withLock { $0.add(card) }
      if isVerbose {
        notice(
          "received a heartbeat from \(KeyIdentifier.encode(card.writer)), which runs \(card.software)",
          event: "introduced")
      }
    case .silent(let card): member(card, isSilent: true)
    case .heardAgain(let card): member(card, isSilent: false)
    case .failed(.store(let text, let remedy, _)): problem("the store failed: \(text)", hint: remedy)
    case .failed(let failure): problem("\(failure)", remedyAt: .here)
    case .recovered(.store): notice("the store works again", event: "recovered")
    case .recovered: notice("the node works again", event: "recovered")
    }
  }

  private func member(_ card: NodeCard, isSilent: Bool) {
    let key = KeyIdentifier.encode(card.writer)
    say(
      "the member \(key) is \(isSilent ? "silent" : "sending heartbeats again")",
      [
        "event": .string(isSilent ? "silent" : "heard-again"), "writer": .string(key),
        "name": .string(card.name.description),
      ])
  }

  /// Reports the four keys of the node, with the names that the JavaScript workshop uses.
  private func reportKeys(_ node: RegistryNode) {
    // A node that serves always has its secrets, so the server key is known.
    guard let status = try? node.status(), let server = node.serverKeyPair?.publicKey else { return }
    let keys = [
      ("Local key", "localKey", status.localKey), ("Autobase key", "baseKey", status.baseKey),
      ("Database view key", "viewKey", status.viewKey),
      ("RPC server public key", "rpcKey", server),
    ]
    if isJSON {
      var object = JSONObject([("event", .string("keys"))])
      for (_, name, key) in keys { object[name] = .string(KeyIdentifier.encode(key)) }
      return say("", .object(object))
    }
    for (name, _, key) in keys { say("\(name): \(KeyIdentifier.encode(key))", .null, isBare: true) }
  }

  /// Reports that a connection to a peer was opened, closed or could not be opened.
  func peer(_ status: PeerStatus) {
    if case .stopped = status.state { return }
    let text = "\(status)"
    let isConnected = if case .connected = status.state { true } else { false }
    let hasChanged = state.withLock { $0.updateValue(isConnected, forKey: status.peer) } != isConnected
    guard isVerbose || hasChanged else { return }
    say(
      "peer \(status.peer): \(text)",
      [
        "event": "peer", "peer": .string("\(status.peer)"), "connected": .bool(isConnected), "state": .string(text),
      ])
  }

  func status(_ text: String, _ object: JSONObject) {
    var object = object
    object["event"] = "status"
    say(text, .object(object))
  }

  /// Reports something that an operator should know.
  ///
  /// - Parameter place: where the commands in the text must run.
  package func notice(
    _ text: String, event: String, isBare: Bool = false, remedyAt place: QuotedCommand.Place = .elsewhere
  ) {
    say(
      QuotedCommand.aimingAll(in: text, at: place), ["event": .string(event), "message": .string(text)], isBare: isBare)
  }

  /// Reports that the node probably does not run as its operator has intended.
  package func warning(_ text: String, event: String) {
    if isJSON { notice(text, event: event) } else { write(.warning(text)) }
  }

  /// Reports a failure after which the server continues.
  package func problem(_ text: String, hint: String? = nil, remedyAt place: QuotedCommand.Place = .elsewhere) {
    if isJSON {
      say(text, ["event": "error", "message": .string(text)])
    } else {
      write(.error(QuotedCommand.aimingAll(in: text, at: place)))
      if let hint { write(.hint(hint)) }
    }
  }

  enum Refused { case connection, call }

  /// Reports a refusal. Unless the output is verbose, does so at most once a minute for each kind, so that the
  /// connections of strangers do not hide why calls fail.
  func refused(_ text: String, _ kind: Refused = .connection) {
    let now = ContinuousClock.now
    let isDue = lastRefusals.withLock { times in
      if !isVerbose, let last = times[kind], now - last < .seconds(60) { return false }
      times[kind] = now
      return true
    }
    if isDue { notice(text, event: "refused") }
  }

  private func say(_ text: String, _ value: JSON, isBare: Bool = false) {
    if isJSON { return write(.json(value.object ?? JSONObject())) }
    write(isBare ? .bare(text) : .note(names.withLock { $0 }.beside(text)))
  }
}

/// Passes the messages of the transport to the reporter.
private struct ReporterLog: LogHandler {
  let reporter: Reporter
  var metadata: Logger.Metadata = [:]
  var logLevel: Logger.Level

  init(_ reporter: Reporter) {
    self.reporter = reporter
    logLevel = .notice
  }

  subscript(metadataKey key: String) -> Logger.Metadata.Value? {
    get { metadata[key] }
    set { metadata[key] = newValue }
  }

  func log(event: LogEvent) {
    if event.level >= .error {
      return reporter.problem(event.message.description, hint: event.metadata?["hint"]?.description)
    }
    let details = (event.metadata ?? [:]).sorted { $0.key < $1.key }.map { " \($0.key)=\($0.value)" }.joined()
    reporter.refused(event.message.description + details)
  }
}
