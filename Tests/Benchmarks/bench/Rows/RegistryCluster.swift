import CompactEncoding
import Corestore
import Glibc
import Hypercore
import HypercoreCrypto
import Registry
import Transport

/// Three nodes of a registry on the loopback, each a process with a store of its own, and a caller of the first.
///
/// Its puts have the prefix `local/`, so the node answers them as soon as they are stored.
final class RegistryCluster {
  /// Milliseconds from the call.
  struct Latency {
    var acknowledged: [Double] = []
    var signed: [Double] = []
  }

  private var servers: [RunningProgram] = []
  private let loop = TransportLoop()
  private var client: RPCClient?
  private var count = 0
  /// The first node's store, to see what is signed without asking the node.
  private let store: Corestore

  let stores: [String]

  /// - Parameters:
  ///   - isStaged: whether the first node is three processes, its stages.
  ///   - httpPort: where the first node answers HTTP.
  init(_ workspace: Workspace, isStaged: Bool = false, options: [String] = [], httpPort: UInt16? = nil) throws {
    let (admin, server) = (workspace.tools + "/registry-admin", workspace.tools + "/rpc-serve")
    for path in [admin, server] where access(path, X_OK) != 0 { throw BenchError("\(path) is not built") }
    var peers: [String] = []
    var keys: [String] = []
    stores = (0..<3).map { workspace.fresh("store-\($0)") }
    for store in stores {
      let log = workspace.fresh("init")
      let bootstrap = keys.first.map { "--bootstrap \($0)" } ?? "--public"
      let command = "exec '\(admin)' init --storage '\(store)' \(bootstrap) >'\(log)'"
      guard try Program("/bin/sh", ["-c", command]).wait() == 0 else { throw BenchError("init failed") }
      keys.append(try Self.value(of: "Local key: ", in: readText(log)))
      let errors = workspace.fresh("server")
      var (program, words) = (server, ["--open-write"])
      if isStaged, peers.isEmpty {
        servers += try Self.startOrderAndCalls(of: store, workspace)
        (program, words) = (workspace.tools + "/hc-log", ["replicate", "--live", "--base"])
      }
      words += ["--storage", store, "--listen", "127.0.0.1:0"] + peers.flatMap { ["--peer", $0] } + options
      if let httpPort, peers.isEmpty { words += ["--http", "127.0.0.1:\(httpPort)"] }
      let node = try RunningProgram(program, words, errors: errors)
      try node.wait(until: "@127.0.0.1:", in: errors)
      let lines = try readText(errors).split(separator: "\n").filter { !$0.hasPrefix("listening http") }
      peers.append(try Self.value(of: "listening ", in: lines.joined(separator: "\n")))
      servers.append(node)
    }
    store = try Corestore(directory: stores[0], options: StoreOptions(create: false, isReadOnly: true))
    for key in keys.dropFirst() {
      guard try Program(admin, ["add-writer", "--storage", stores[0], key]).wait() == 0 else {
        throw BenchError("add-writer failed")
      }
    }
    let words = peers[0].split(separator: "@")
    guard words.count == 2, let address = TransportAddress(String(words[1])) else { throw BenchError(peers[0]) }
    let key = try KeyIdentifier.decode(String(words[0]))
    var generator = SystemRandomNumberGenerator()
    let keyPair = KeyPair(using: &generator)
    let loop = loop
    client = try blocking {
      try await RPCClient.connect(on: loop, to: address, serverKey: key, keyPair: keyPair)
    }
    let deadline = now() + 20
    while try status().writers?.count(where: \.isIndexer) != 3 {
      guard now() < deadline else { throw BenchError("the nodes did not become indexers") }
      usleep(20_000)
    }
    // The view gets its key when the last change of the indexers is final.
    guard try Program(admin, ["status", "--storage", stores[0], "--wait-indexed"]).wait() == 0 else {
      throw BenchError("the change of the indexers did not become final")
    }
    _ = try puts(3)
  }

  private static func startOrderAndCalls(of store: String, _ workspace: Workspace) throws -> [RunningProgram] {
    try ["ab-linearize' follow", "rpc-serve' --calls-only --open-write"].map { stage in
      let errors = workspace.fresh("stage")
      let command = "exec '\(workspace.tools)/\(stage) --storage '\(store)' --ready-fd 3 3>&2"
      let program = try RunningProgram("/bin/sh", ["-c", command], errors: errors)
      try program.wait(until: "\n", in: errors)
      return program
    }
  }

  private static func value(of label: String, in text: String) throws -> String {
    for line in text.split(separator: "\n") {
      guard let range = line.range(of: label) else { continue }
      return String(line[range.upperBound...])
    }
    throw BenchError("no line with \(label)in: \(text)")
  }

  private func call(_ method: String, _ value: [UInt8]) throws -> [UInt8] {
    guard let client else { throw BenchError("not connected") }
    return try blocking { try await client.call(method, value) }
  }

  private func status() throws -> Status { try Status(decoding: call("status", [])) }

  private func next() -> [UInt8] {
    count += 1
    return Entry(name: "entry-\(count)", driveKey: Fixed32(), type: "text").encoded()
  }

  /// A fresh read over HTTP of one of the entries that were put.
  func get() -> String {
    "GET /entries/entry-\(Int.random(in: count / 2...count))?consistency=fresh HTTP/1.1\r\nHost: localhost\r\n\r\n"
  }

  /// Waits until the quorum has signed so much of the database that `isReached` is true.
  private func wait(in view: Hypercore, until isReached: (UInt64) -> Bool) throws {
    let deadline = now() + 20
    while try !isReached(store.read { view.length }) {
      guard now() < deadline else { throw BenchError("the quorum did not sign within 20 s") }
      usleep(100)
    }
  }

  private func signedView() throws -> Hypercore { try store.get(key: status().viewKey, isReadOnly: true) }

  /// Puts entries one after the other, each when the one before is signed.
  func puts(_ number: Int) throws -> Latency {
    var latency = Latency()
    let view = try signedView()
    for _ in 0..<number {
      let before = try store.read { view.length }
      let entry = next()
      let start = now()
      _ = try call("local/put-entry", entry)
      latency.acknowledged.append((now() - start) * 1000)
      // Indexers vote at once only if a caller waits.
      _ = try call("wait-signed", [])
      try wait(in: view) { $0 > before }
      latency.signed.append((now() - start) * 1000)
      // Members still exchange their last signatures.
      usleep(10_000)
    }
    return latency
  }

  /// Keeps `window` puts in flight, and then waits until all are signed.
  func puts(_ number: Int, inFlight window: Int) throws -> Sample {
    guard let client else { throw BenchError("not connected") }
    let view = try signedView()
    let entries = (0..<number).map { _ in next() }
    let start = now()
    try blocking {
      try await withThrowingTaskGroup(of: Void.self) { group in
        for (index, entry) in entries.enumerated() {
          if index >= window { try await group.next() }
          group.addTask { _ = try await client.call("local/put-entry", entry) }
        }
        try await group.waitForAll()
      }
    }
    let length = try status().viewLength
    _ = try call("wait-signed", [])
    try wait(in: view) { $0 >= length }
    return Sample(operations: Double(number), seconds: now() - start)
  }
}

extension Substring {
  /// Where a text begins and ends in this one; nil when it is not there.
  fileprivate func range(of text: String) -> Range<Index>? {
    var start = startIndex
    while start < endIndex {
      if self[start...].hasPrefix(text) { return start..<index(start, offsetBy: text.count) }
      start = index(after: start)
    }
    return nil
  }
}
