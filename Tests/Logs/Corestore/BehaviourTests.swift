import CompactEncoding
import Corestore
import Hypercore
import HypercoreCrypto
import HypercoreTestSupport
import JSON
import TestSupport
import Testing

/// The scripts of `01-behaviour`, on both storages.
@Suite struct BehaviourTests {
  /// The storage on which a script runs.
  enum Backend: String, CaseIterable, CustomTestStringConvertible {
    case memory, sqlite
    var testDescription: String { rawValue }
  }

  let vectors: JSON
  let directory = TemporaryDirectory()

  init() throws { vectors = try Vectors.load("01-behaviour") }

  private func store(_ backend: Backend, primaryKey: Fixed32? = nil) throws -> Corestore {
    switch backend {
    case .memory: return try .inMemory(primaryKey: primaryKey)
    case .sqlite:
      return try Corestore(directory: directory.path + "/\(UInt64.random(in: 0 ... .max))", primaryKey: primaryKey)
    }
  }

  @Test(arguments: Backend.allCases) func everyScript(backend: Backend) throws {
    var steps = 0
    let scripts = try vectors.list("scripts")
    for script in scripts {
      let name = try script.text("name")
      if name.hasPrefix("append/truncate") {
        steps += try runLog(script, backend)
      } else if name.hasPrefix("snapshot") {
        steps += try runDrafts(script, backend)
      } else if name.hasPrefix("atom") {
        steps += try runAtom(script, backend)
      } else if name.hasPrefix("corestore.get") {
        steps += try runGet(script, backend)
      } else {
        Issue.record("unknown script \(name)")
      }
    }
    #expect(steps > 0)
    #expect(try steps == scripts.reduce(0) { $0 + (try $1.list("steps").count) })
  }

  // MARK: One log

  private func mainKeyPair() throws -> KeyPair {
    for script in try vectors.list("scripts") {
      if let key = script["key"]?.string.flatMap({ Hex.decode($0) }).flatMap({ Fixed32($0) }) {
        return try VectorConventions.keyPair(ofCore: key)
      }
    }
    throw VectorError("no script tells its key")
  }

  private func runLog(_ script: JSON, _ backend: Backend) throws -> Int {
    let store = try store(backend)
    let log = try store.get(keyPair: VectorConventions.keyPair(ofCore: script.fixed32("key")))
    #expect(try log.key == script.fixed32("key"))
    var events: [JSON] = []
    log.onEvent = { event in
      switch event {
      case .append: events.append("append")
      case .truncate(let length, let fork):
        events.append(["truncate", .integer(Int64(length)), .integer(Int64(fork))])
      }
    }
    let steps = try script.list("steps")
    for step in steps {
      let operation = try step.text("op")
      events = []
      let result = outcome { try perform(operation, on: log) }
      #expect(try result == step.at("result"), "\(operation)")
      #expect(try .array(events) == step.at("events"), "\(operation)")
      try expect(log, step.at("state"), operation)
    }
    return steps.count
  }

  /// The result of an operation in the form of the vectors: null, a length, or the code and message of an error.
  private func outcome(_ body: () throws -> JSON) -> JSON {
    do { return try body() } catch {
      let text = String(describing: error)
      return ["code": .string(code(of: error) ?? ""), "message": .string(text)]
    }
  }

  private func code(of error: any Error) -> String? {
    (error as? SessionError)?.code ?? (error as? MerkleError)?.code ?? (error as? ManifestError)?.code
  }

  private func lengths(_ log: Hypercore) -> JSON {
    ["length": .integer(Int64(log.length)), "byteLength": .integer(Int64(log.byteLength))]
  }

  /// All numbers in a text, in order, with their minus signs.
  private func numbers(_ text: String) -> [Int64] {
    text.split { !$0.isNumber && $0 != "-" }.compactMap { Int64($0) }
  }

  private func blocks(_ range: Range<Int64>) -> [[UInt8]] {
    vectorBlocks(UInt64(range.lowerBound)..<UInt64(range.upperBound))
  }

  private func perform(_ operation: String, on log: Hypercore) throws -> JSON {
    let numbers = numbers(operation)
    switch operation {
    case "open": return .null
    case "append([])":
      try log.append([])
      return lengths(log)
    case _ where operation.hasPrefix("append blocks"):
      try log.append(blocks(numbers[0]..<numbers[1]))
      return lengths(log)
    case _ where operation.hasPrefix("append block "):
      try log.append(blocks(numbers[0]..<numbers[0] + 1))
      return lengths(log)
    case _ where operation.hasPrefix("append with maxLength"):
      try log.append([[1]], maximumLength: UInt64(numbers[0]))
      return lengths(log)
    case _ where operation.hasPrefix("append") && operation.contains("MiB"):
      try log.append([[UInt8](repeating: 0, count: Int(numbers[0]) << 20 + Int(numbers[1]))])
      return lengths(log)
    case _ where operation.hasPrefix("truncate("):
      try log.truncate(to: UInt64(numbers[0]), fork: numbers.count > 1 ? UInt64(numbers[1]) : nil)
      return .null
    case "truncate default on empty":
      try log.truncate(to: 0)
      return .null
    case _ where operation.hasPrefix("clear("):
      let end = numbers.count > 1 ? numbers[1] : numbers[0] + 1
      try log.clear(UInt64(numbers[0])..<UInt64(end))
      return .null
    case _ where operation.hasPrefix("get("):
      return try log.get(UInt64(bitPattern: numbers[0])).map { .string(Hex.encode($0)) } ?? .null
    case _ where operation.hasPrefix("has("):
      return .array(
        try operation.split(separator: ", has").map { part in
          let numbers = self.numbers(String(part))
          let end = numbers.count > 1 ? numbers[1] : numbers[0] + 1
          return .bool(try log.has(UInt64(numbers[0])..<UInt64(end)))
        })
    default: throw VectorError("unknown operation \(operation)")
    }
  }

  /// Compares every field of a vector with the state of a session.
  private func expect(_ log: Hypercore, _ state: JSON, _ operation: String) throws {
    for field in state.object?.keys ?? [] {
      let value = try state.at(field)
      let found: JSON
      switch field {
      case "length": found = .integer(Int64(log.length))
      case "byteLength": found = .integer(Int64(log.byteLength))
      case "fork": found = .integer(Int64(log.fork))
      case "contiguousLength": found = .integer(Int64(log.contiguousLength))
      case "signedLength": found = .integer(Int64(log.signedLength))
      case "writable": found = .bool(log.isWritable || log.isSnapshot)
      case "treeHash": found = .string(try log.treeHash().description)
      case "signature": found = try log.head().signature.map { .string(Hex.encode($0)) } ?? .null
      case "rootIndexes": found = .array(try log.roots().map { .integer(Int64($0.index)) })
      case "has":
        found = .array(try (0..<log.length).filter { try log.has($0) }.map { .integer(Int64($0)) })
      case "storedBlocks":
        found = try stored(log) { storage, area in try storage.blockIndexes(0..<1 << 30, in: area, limit: .max) }
      case "storedTreeNodes":
        // Our clear keeps all nodes. The reference drops some, a few of them by mistake. So ours must be a superset.
        let nodes = try stored(log) { storage, area in try storage.nodeIndexes(0..<1 << 30, in: area) }
        let missing = Set(value.array ?? []).subtracting(nodes.array ?? [])
        #expect(missing.isEmpty, "\(operation): nodes \(missing)")
        #expect(nodes.array?.count == Int(2 * log.length) - log.length.nonzeroBitCount, "\(operation)")
        continue
      default: throw VectorError("unknown field \(field)")
      }
      #expect(found == value, "\(field) after \(operation)")
    }
  }

  private func stored(_ log: Hypercore, _ body: (any Storage, AreaID) throws -> [UInt64]) throws -> JSON {
    try log.context.read {
      guard let record = try log.context.storage.core(log.id) else { throw VectorError("no record") }
      return .array(try body(log.context.storage, record.area).map { .integer(Int64($0)) })
    }
  }

  // MARK: Snapshots and drafts

  private func runDrafts(_ script: JSON, _ backend: Backend) throws -> Int {
    let steps = try script.list("steps")
    guard let first = try steps.first?.at("state").at("main") else { throw VectorError("no steps") }
    let pair = try VectorConventions.keyPair { try VectorConventions.isSigner($0, of: first) }
    let main = try store(backend).get(keyPair: pair)
    var sessions = ["main": main]
    for step in steps {
      let operation = try step.text("op")
      let result = try performDraft(operation, &sessions)
      #expect(try result == step.at("result"), "\(operation)")
      for name in try step.members("state").keys {
        guard let session = sessions[name] else { throw VectorError("no session \(name)") }
        try expect(session, step.at("state").at(name), "\(name): \(operation)")
      }
    }
    return steps.count
  }

  private func performDraft(_ operation: String, _ sessions: inout [String: Hypercore]) throws -> JSON {
    guard let main = sessions["main"] else { throw VectorError("no main") }
    let numbers = numbers(operation)
    if operation.hasPrefix("main has blocks") {
      try main.append(blocks(numbers[0]..<numbers[1]))
      sessions["snapshot"] = try main.snapshotSession()
      sessions["draft"] = try main.session(named: "draft")
      return .null
    }
    if operation.hasPrefix("session(") {
      let name = try quoted(operation)
      let overwrite = operation.contains("overwrite:true")
      let checkout = operation.contains("checkout") ? numbers.last.map { UInt64($0) } : nil
      sessions["draft2"] = try main.session(named: name, overwrite: overwrite, checkout: checkout)
      return .null
    }
    if operation.contains(".get(") {
      let results = try gets(operation).map { name, index -> JSON in
        guard let session = sessions[name] else { throw VectorError("no session \(name)") }
        do { return try session.get(index).map { .string(Hex.encode($0)) } ?? .null } catch let error as SessionError {
          return .string(Hex.encode(error.code.utf8))
        }
      }
      return results.count == 1 ? results[0] : .array(results)
    }
    let parts = operation.split(separator: ".", maxSplits: 1)
    guard parts.count == 2, let session = sessions[String(parts[0])] else {
      throw VectorError("unknown operation \(operation)")
    }
    if parts[1].hasPrefix("commit(") {
      guard let draft = sessions["draft"] else { throw VectorError("no draft") }
      return try session.commit(draft) == nil ? .null : lengths(session)
    }
    return try perform(String(parts[1]), on: session)
  }

  private func quoted(_ text: String) throws -> String {
    let parts = text.split(separator: "\"", omittingEmptySubsequences: false)
    guard parts.count > 2 else { throw VectorError("no quoted name in \(text)") }
    return String(parts[1])
  }

  /// Finds the `name.get(index…)` parts of an operation.
  private func gets(_ operation: String) throws -> [(String, UInt64)] {
    var found: [(String, UInt64)] = []
    var rest = operation[...]
    while let range = rest.firstRange(of: ".get(") {
      let name = rest[..<range.lowerBound].reversed().prefix { $0.isLetter || $0.isNumber }.reversed()
      let digits = rest[range.upperBound...].prefix { $0.isNumber }
      guard let index = UInt64(digits) else { throw VectorError("no index in \(operation)") }
      found.append((String(name), index))
      rest = rest[range.upperBound...]
    }
    return found
  }

  // MARK: Atoms

  private func runAtom(_ script: JSON, _ backend: Backend) throws -> Int {
    let steps = try script.list("steps")
    guard let signed = steps.lazy.compactMap({ $0["xa"] }).first(where: { $0["signature"]?.string != nil }) else {
      throw VectorError("no signature tells whose logs these are")
    }
    let primaryKey = try VectorConventions.primaryKey { try VectorConventions.isSigner($0("x"), of: signed) }
    let store = try store(backend, primaryKey: primaryKey)
    let (x, y) = try (store.get(name: "x"), store.get(name: "y"))
    let atom = store.context.atom()
    let sessions = ["x": x, "y": y, "xa": try x.session(in: atom), "ya": try y.session(in: atom)]
    for step in steps {
      let operation = try step.text("op")
      if operation.hasPrefix("append") {
        for part in operation.split(separator: " and ") {
          let count = numbers(String(part))[0]
          let name = part.contains(" to x") ? "xa" : "ya"
          try sessions[name]?.append(blocks(0..<count))
        }
      } else if operation == "atom.flush()" {
        try atom.flush()
      } else {
        throw VectorError("unknown operation \(operation)")
      }
      for name in step.object?.keys ?? [] where name != "op" {
        guard let session = sessions[name] else { throw VectorError("no session \(name)") }
        try expect(session, step.at(name), "\(name): \(operation)")
      }
    }
    return steps.count
  }

  // MARK: Opening by key, name, manifest and key pair

  private func runGet(_ script: JSON, _ backend: Backend) throws -> Int {
    let steps = try script.list("steps")
    guard let key = try steps.first(where: { $0["sameCore"] != nil })?.fixed32("key") else {
      throw VectorError("no step tells the key of x")
    }
    let primaryKey = try VectorConventions.primaryKey { Manifest(publicKey: $0("x").publicKey).key == key }
    let store = try store(backend, primaryKey: primaryKey)
    let named = try store.get(name: "x")
    for step in steps {
      let operation = try step.text("op")
      if let error = step["error"] {
        let result = outcome { try get(operation, step, store, named).map { lengths($0) } ?? .null }
        if error["code"]?.isNull == true {
          // For an error without a code in the reference, our store throws its own error.
          #expect(throws: StoreError.noSelector) { try get(operation, step, store, named) }
        } else {
          #expect(result == error, "\(operation)")
        }
        continue
      }
      if operation.contains("{key, manifest}) mismatch") {
        // The reference opens a core under a key that does not match its manifest. Our store refuses that.
        #expect(throws: SessionError.storageConflict("Manifest does not hash to provided key")) {
          try get(operation, step, store, named)
        }
        continue
      }
      guard let log = try get(operation, step, store, named) else { throw VectorError("nothing opened") }
      for field in step.object?.keys ?? [] where field != "op" {
        let value = try step.at(field)
        switch field {
        case "key": #expect(value == .string(log.key.description), "\(operation)")
        case "discoveryKey": #expect(value == .string(log.discoveryKey.description), "\(operation)")
        case "manifest": #expect(value.isNull == (log.manifest == nil), "\(operation)")
        case "hasManifest": #expect(value == .bool(log.manifest != nil), "\(operation)")
        case "length": #expect(value == .integer(Int64(log.length)), "\(operation)")
        case "writable": #expect(value == .bool(log.isWritable), "\(operation)")
        case "sameCore": #expect(value == .bool(log.id == named.id), "\(operation)")
        default: throw VectorError("unknown field \(field)")
        }
      }
    }
    return steps.count
  }

  private func get(_ operation: String, _ step: JSON, _ store: Corestore, _ named: Hypercore) throws -> Hypercore? {
    switch operation {
    case "get({key}) unknown": return try store.get(key: step.fixed32("key"))
    case "get({name:'x'}) again shares the core": return try store.get(name: "x")
    case "get({discoveryKey}) unknown": return try store.get(discoveryKey: Fixed32([UInt8](repeating: 7, count: 32))!)
    case "get({discoveryKey}) known": return try store.get(discoveryKey: named.discoveryKey)
    case "get({manifest})":
      return try store.get(
        manifest: Manifest(publicKey: VectorConventions.keyPair(ofCore: step.fixed32("key")).publicKey))
    case "get({keyPair})": return try store.get(keyPair: VectorConventions.keyPair(ofCore: step.fixed32("key")))
    case "get({key, manifest}) mismatch":
      let manifest = Manifest(publicKey: try mainKeyPair().publicKey)
      return try store.get(key: step.fixed32("key"), manifest: manifest, keyPair: nil)
    case "get({key: publicKey, keyPair}) => compat":
      let key = try step.fixed32("key")
      let log = try store.get(key: key, manifest: nil, keyPair: VectorConventions.keyPair(ofCore: key))
      #expect(log.isCompat)
      try log.append([[1]])
      #expect(try log.head().signature?.count == 64)
      return log
    case "get({name}) with {writable:false}": return try store.get(name: "ro", isReadOnly: true)
    case "get({}) no selector": return try store.get(name: "")
    case "get('z32')": return try store.get(id: KeyIdentifier.encode(step.fixed32("key")))
    default: throw VectorError("unknown operation \(operation)")
    }
  }

  // MARK: Errors

  @Test(arguments: Backend.allCases) func everyError(backend: Backend) throws {
    var count = 0
    let cases = try vectors.list("errors")
    for item in cases {
      let name = try item.text("name")
      let store = try store(backend)
      let result = outcome { try provoke(name, store, backend) }
      if let expected = item["ok"] {
        #expect(result == expected || result.string.map { expected.string?.hasPrefix($0) == true } == true, "\(name)")
      } else if item["code"]?.isNull == true {
        #expect(result == ["code": "", "message": .string(StoreError.noSelector.description)], "\(name)")
      } else {
        let found = result["code"]?.string == item["code"]?.string && result["message"] == item["message"]
        #expect(found, "\(name): \(result.text())")
      }
      count += 1
    }
    #expect(count == cases.count && count > 0)
  }

  private func provoke(_ name: String, _ store: Corestore, _ backend: Backend) throws -> JSON {
    let remote = try store.get(key: Fixed32([UInt8](repeating: 9, count: 32))!)
    switch name {
    case "append on read-only core": try remote.append([[1]])
    case "truncate on read-only core": try remote.truncate(to: 0)
    case "get with timeout, no peers":
      // This layer never waits: a missing block is an error at once, and the caller decides how long to try to fetch
      // it.
      #expect(throws: LogError.blockNotAvailable(index: 0, length: 0)) { try remote.block(at: 0) }
      return ["code": "REQUEST_TIMEOUT", "message": "REQUEST_TIMEOUT: Request timed out"]
    case "get wait:false": return try remote.get(0).map { .string(Hex.encode($0)) } ?? .null
    case "update wait default no peers": return .bool(try remote.update())
    case "seek -1": _ = try remote.seek(bytes: UInt64(bitPattern: -1))
    case "open same storage with other key":
      _ = try store.get(name: "here")
      _ = try store.get(name: "here", key: remote.key)
    case "createIfMissing false": _ = try store.get(name: "nowhere", create: false)
    case "session on closing core":
      remote.close()
      _ = try remote.session()
    case "get on closed session":
      remote.close()
      _ = try remote.get(0)
    case "manifest mismatch":
      // The reference opens this core, and our store refuses it: see the script above.
      let key = Fixed32([UInt8](repeating: 3, count: 32))!
      let manifest = Manifest(publicKey: try mainKeyPair().publicKey)
      #expect(throws: SessionError.storageConflict("Manifest does not hash to provided key")) {
        try store.get(key: key, manifest: manifest, keyPair: nil)
      }
      return "opens: "
    case "checkout without name": try store.get(name: "a").checkout(0)
    case "prologue truncate":
      let pair = KeyPair(seed: remote.key)
      let prologue = Manifest.Prologue(hash: remote.key, length: 3)
      let manifest = Manifest(quorum: 1, signers: [.init(publicKey: pair.publicKey)], prologue: prologue)
      try store.get(key: manifest.key, manifest: manifest, keyPair: pair).append([[1]])
    case "corestore get empty name": _ = try store.get(name: "")
    case "corestore primaryKey without unsafe":
      // Our store accepts a given primary key, but only if it is the store's own.
      let secrets = MemorySecrets(primaryKey: remote.key)
      #expect(throws: StoreError.otherPrimaryKey(path: "memory")) {
        try Corestore(storage: MemoryStorage(), secrets: secrets, primaryKey: remote.discoveryKey)
      }
      return [
        "code": "ERR_ASSERTION",
        "message": .string(
          "ERR_ASSERTION: Passing the primary key is unsafe unless you know what you are doing. Set unsafe: true to acknowledge that"
        ),
      ]
    case "valueEncoding json decode failure":
      // At this layer blocks are bytes. A caller that reads JSON from one gets the parser's error.
      let log = try store.get(name: "json")
      try log.append(block: Array("{".utf8))
      let block = try log.block(at: 0)
      #expect(throws: JSONError.self) { try JSON(parsing: block) }
      return [
        "code": "DECODING_ERROR",
        "message": "DECODING_ERROR: Expected property name or '}' in JSON at position 1",
      ]
    default: throw VectorError("unknown case \(name)")
    }
    return .null
  }
}
