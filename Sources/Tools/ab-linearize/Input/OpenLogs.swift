import Autobase
import AutobaseClassic
import ByteCoding
import Corestore
import Hypercore
import HypercoreArchive
import HypercoreCrypto
import RecordStream
import Registry
import RegistryNode
import StoreToolKit
import ToolKit

/// The logs that a command works on, open for reading.
final class OpenLogs {
  /// The inputs without duplicates, in the order of the arguments.
  private(set) var inputs: [any CausalLog] = []
  let sources: LogSources
  private let named: [LogReference]
  private var storedNames: LogNames?
  private var storedNodeNames: [Fixed32: String]?
  /// The encryption of the writers' logs; nil when they are not encrypted.
  private(set) var encryption: OplogEncryption?
  /// Nil unless the inputs are the writers of a base of which a store has only copies.
  private(set) var copiedBase: CopiedBase?
  private let origin: Origin
  private var storedStart: SignedStart?
  /// Whether the order begins after a state whose records are not here, so that no log entry can be applied.
  var lacksState = false
  private var evidence = DatabaseEvidence()

  private enum Origin {
    case store(Corestore, StoreWatcher?)
    case given([ArchivedLog], PipedLogs)
  }

  /// - Parameters:
  ///   - more: logs to open in addition to those of `--input`.
  ///   - open: the store, if it is already open.
  ///   - isLive: whether ``wait(timeoutMilliseconds:)`` will be called. If not, a pipe is read to its end first.
  ///   - findsBase: whether to take only the writers of a base from an archive, from where it has them.
  ///   - received: the logs of the pipe and the archives, if they were already read.
  ///   - views: with `received`, the archived views that have gaps. Only their first blocks are among the received ones.
  init(
    _ sources: LogSources, _ more: [LogReference] = [], in open: Corestore? = nil, isLive: Bool = false,
    findsBase: Bool = false, received: PipedLogs? = nil, views: [ArchivedLog] = []
  ) throws {
    self.sources = sources
    named = sources.input + more
    encryption = try OplogEncryption(sources.base)
    if let received {
      origin = .given(views, received)
    } else if sources.isPiped {
      let piped = try PipedLogs(readsPipe: sources.stdin)
      if !isLive { while try piped.takeRecord() {} }
      let archived = try ArchivedLogs(sources.archive, findsBase: findsBase && named.isEmpty)
      (origin, storedStart) = (.given(archived.logs, piped), archived.start)
    } else {
      if open == nil { try sources.warnOfUnreadPipe() }
      // Create the watcher before reading the store, so that no commit in between is missed.
      let watcher = isLive ? StoreWatcher(directory: try sources.location.resolve().path) : nil
      let store = try open ?? sources.location.open(isReadOnly: true)
      origin = .store(store, watcher)
      storedNames = try LogNames(store)
    }
    for reference in named {
      // A named log may still arrive through the pipe; it is added then.
      if isLive, sources.isPiped { break }
      add(try find(reference))
    }
    if inputs.isEmpty { _ = try addMembers() }
    for case let log as Hypercore in inputs.map(\.stored) { log.warnOfConflict(as: text(log.key)) }
  }

  var store: Corestore? {
    if case .store(let store, _) = origin { store } else { nil }
  }

  /// The name of a log in the store or stream, escaped for people.
  func name(_ key: Fixed32) -> String? { exactName(key).map { SafeText.line($0) } }

  /// The unescaped name, which may contain any character.
  func exactName(_ key: Fixed32) -> String? {
    switch origin {
    case .store: storedNames?[key]
    case .given(let archived, let piped): piped.names[key] ?? archived.first { $0.key == key }?.head.name
    }
  }

  /// The logs of the pipe; nil when they come from a store.
  var piped: PipedLogs? {
    if case .given(_, let piped) = origin { piped } else { nil }
  }

  /// The state after which the logs go on, if they lack their beginning.
  var start: SignedStart? { piped?.start ?? storedStart }

  /// Sets the ``start`` of a ``LateCopy``.
  func begin(after start: SignedStart) { storedStart = start }

  /// Finds a new ``start`` if the logs of a base in the store need one.
  ///
  /// - Parameter reached: how far each log was read.
  func renewStart(reached: (Fixed32) -> UInt64?) throws {
    guard let store, named.isEmpty, copiedBase == nil else { return }
    let base = try sources.base.open(store)
    if try base.needsStart(after: start, reached: reached) {
      storedStart = try base.signedStart(view: RegistryView.name)
    }
  }

  /// The order after ``start``.
  func lateHistory(_ epochs: [IndexerEpoch], keptBytes: Int = .max) throws -> OrderHistory? {
    try start?.history(of: inputs.map { ($0.key, $0) }, epochs: epochs, keptBytes: keptBytes)
  }

  var names: WriterNames {
    if let store, storedNodeNames == nil { storedNodeNames = StoredNodeNames.all(in: store) }
    return WriterNames(log: exactName, nodes: piped?.nodeNames ?? storedNodeNames ?? [:])
  }

  /// The command that completes the copy of a base in a store; nil for logs from elsewhere.
  var wholeCopyCommand: String? {
    guard copiedBase != nil, let key = sources.base.base?.key else { return nil }
    return "\(here: "hc-log replicate --whole-base \(KeyIdentifier.encode(key)) --connect KEY@ADDRESS")"
  }

  /// Whether a store or stream says that a node of a registry or database has written or keeps these logs.
  var areOfNodes: Bool {
    if store != nil, named.isEmpty, copiedBase == nil, sources.base.namespace == "registry" { return true }
    let nodes = names.nodes
    return inputs.contains { nodes[$0.key] != nil || exactName($0.key) == "registry/local" }
  }

  func verdict() throws -> DatabaseEvidence.Verdict {
    var evidence = evidence
    defer { self.evidence = evidence }
    return try read { evidence.verdict(on: self) }
  }

  /// The record that comes before the blocks of a log.
  func record(_ key: Fixed32, length: UInt64, fork: UInt64) -> StreamCore {
    var core = StreamCore(core: key, length: length, fork: fork)
    core.manifest = manifest(key)?.encoded()
    core.nodeName = names.nodes[key]
    return core
  }

  enum News {
    /// New data may be available.
    case some
    case timeout
    /// The pipe has ended or a signal asked to end, so no more data will come.
    case end
  }

  /// Waits for a commit to the store, or for records from the pipe.
  func wait(timeoutMilliseconds: Int) throws -> News {
    switch origin {
    case .store(let store, let watcher):
      let termination = Signals.terminationDescriptor
      let hasNews = watcher?.wait(timeoutMilliseconds: timeoutMilliseconds, orReadable: termination) == true
      if Signals.termination != nil { return .end }
      try store.checkFiles()
      return hasNews ? .some : .timeout
    case .given(_, let piped):
      guard piped.waitForInput() else { return .end }
      var count = 0
      let before = start
      defer { if start !== before { inputs = [] } }
      repeat {
        guard try piped.takeRecord() else { return count > 0 ? .some : .end }
        count += 1
      } while piped.isReady && count < 1000
      return .some
    }
  }

  @discardableResult
  func add(_ log: any CausalLog) -> Bool {
    guard !inputs.contains(where: { $0.key == log.key }) else { return false }
    inputs.append(log)
    storedNodeNames = nil
    return true
  }

  /// Adds all available logs that belong to the inputs: the writers of the base, or the logs from the pipe. Returns the
  /// new ones.
  func addMembers() throws -> [any CausalLog] {
    switch origin {
    case .given(let archived, let piped):
      try OpenLogs.merge(archived, piped.logs).map(decrypted).filter { log in
        try named.isEmpty ? !isOutput(log) : isNamed(log.key)
      }.filter { add($0) }
    case .store(let store, _): named.isEmpty ? try writers(of: store).filter { add($0) } : []
    }
  }

  /// The archived logs, then those from the pipe. An archived log replaces one from the pipe with the same key.
  private static func merge(_ archived: [ArchivedLog], _ piped: [any CausalLog]) -> [any CausalLog] {
    archived + piped.filter { log in !archived.contains { $0.key == log.key } }
  }

  /// Whether a log holds a view, which cannot be an input.
  private func isOutput(_ log: any CausalLog) throws -> Bool {
    if manifest(log.key).map(ViewIdentity.isOfView) == true { return true }
    guard log.length > 0, let first = try unlessAbsent({ try log.block(at: 0) }) else { return false }
    return NodeFormat.detect(firstBlock: first)?.role == .output
  }

  private func isNamed(_ key: Fixed32) -> Bool {
    let name = exactName(key)
    return named.contains { reference in
      reference.key == key || name.map { SafeText.shows($0, as: reference.text) } == true
        || (try? names.find(reference.text, among: [key], shortest: Self.shortestKeyCount)) == key
    }
  }

  /// The log, decrypted if its base is encrypted.
  private func decrypted(_ log: any CausalLog) throws -> any CausalLog {
    guard let encryption else { return log }
    return DecryptedOplog(log, try encryption.cipher(log.key, manifest(log.key)))
  }

  /// The writers whose logs are stored, the bootstrap writer first.
  private func writers(of store: Corestore) throws -> [any CausalLog] {
    if let key = sources.base.base?.key, try copiedBase != nil || !sources.base.isKept(in: store) {
      let copied = copiedBase ?? CopiedBase(key)
      copiedBase = copied
      if encryption == nil, let log = try storedLog(key) as? Hypercore {
        // A node may keep the base in another namespace of this store, which then remembers the key.
        encryption = try log.userData(UserDataKey.encryption).flatMap { Fixed32($0) }.map {
          OplogEncryption(BaseEncryption(encryptionKey: $0, baseKey: key))
        }
      }
      return try store.read {
        try copied.writers(
          log, members: { try system($0, of: key)?.members() },
          newestSystem: { try LateCopy.newestSystem(of: copied, self)?.key })
      }
    }
    let base: Autobase
    do {
      base = try sources.base.open(store)
    } catch var error as ToolError {
      error.hints.append("to read logs that do not belong to a base, name them with --input")
      throw error
    }
    encryption = OplogEncryption(base)
    let folder = try sources.base.folder(of: store)
    return try ([base.key] + base.writers().dropFirst().sorted())
      .filter { try store.has(key: $0) }.map { try decrypted(folder.get(key: $0, isReadOnly: true)) }
  }

  /// The log with this key, even if it is not an input; nil when it is not available.
  func log(_ key: Fixed32) throws -> (any CausalLog)? { try storedLog(key).map { try decrypted($0) } }

  func storedLog(_ key: Fixed32) throws -> (any CausalLog)? {
    switch origin {
    case .given(let archived, let piped): archived.first { $0.key == key } ?? piped.log(key)
    case .store(let store, _): try store.has(key: key) ? try store.get(key: key, isReadOnly: true) : nil
    }
  }

  func manifest(_ key: Fixed32) -> Manifest? {
    switch origin {
    case .given(let archived, let piped): archived.first { $0.key == key }?.head.manifest ?? piped.manifests[key]
    case .store(let store, _): try? store.get(key: key, isReadOnly: true).manifest
    }
  }

  /// The system core with this key; nil when it is not available.
  func system(_ key: Fixed32, of base: Fixed32) throws -> CopiedSystem? {
    try CopiedSystem(
      key, baseKey: base, encryptionKey: encryption?.base.encryptionKey, manifest: manifest, copy: { try storedLog($0) }
    )
  }

  /// Drawings show at least so many characters of a key. Fewer are more likely a mistyped name.
  private static let shortestKeyCount = 4

  /// The log for an argument, by its key or name, or as drawings call it.
  func find(_ reference: LogReference) throws -> any CausalLog {
    do { return try exact(reference) } catch let error as ToolError where error.status == .negative {
      let keys: [Fixed32] =
        switch origin {
        case .store(let store, _): try store.cores().map(\.key)
        case .given(let archived, let piped): OpenLogs.merge(archived, piped.logs).map(\.key)
        }
      let key = try names.find(reference.text, among: keys, shortest: Self.shortestKeyCount)
      guard let log = try key.flatMap(log) else { throw error }
      return log
    }
  }

  /// The log with a whole key, or with a name of its own.
  func exact(_ reference: LogReference) throws -> any CausalLog {
    switch origin {
    case .store(let store, _): return try decrypted(reference.find(in: store))
    case .given(let archived, let piped):
      let all = OpenLogs.merge(archived, piped.logs)
      let named = all.first { $0.key == reference.key || exactName($0.key)?.isExactly(reference.text) == true }
      let shown = all.lazy.filter { self.exactName($0.key).map { SafeText.shows($0, as: reference.text) } == true }
      if let log = named ?? shown.first { return try decrypted(log) }
      throw ToolError(.negative, "the log \(SafeText.message(reference.text)) is not among the piped or archived logs")
    }
  }

  /// Calls `body` with every block of every input, log by log and in order. The inputs must come from a store, and are
  /// all read in their state at the same moment.
  ///
  /// - Parameter open: called before the blocks of each log.
  func forEachBlock(open: (StreamCore) throws -> Void, _ body: (StreamBlock) throws -> Void) throws {
    guard let store else { preconditionFailure("logs of a store are meant") }
    let readers = try store.read {
      try inputs.compactMap { $0.stored as? Hypercore }.map { log in
        let cipher = try encryption?.cipher(log.key, log.manifest)
        return (log.key, try BlockReader(log, as: text(log.key), in: store), cipher)
      }
    }
    for (key, blocks, cipher) in readers {
      try open(record(key, length: blocks.length, fork: blocks.fork))
      do {
        try blocks.forEach(0..<blocks.length) { seq, block in
          let value = try cipher?.decrypt(block, at: seq) ?? block
          try body(StreamBlock(core: key, seq: seq, fork: blocks.fork, value: value))
        }
      } catch LogError.blockNotAvailable(let seq, let length) {
        throw ClassicError.unavailable(key: key, seq: seq, length: length).toolError(text)
      }
    }
  }

  /// Runs `body` in one read transaction, which is faster and gives all reads the same state.
  func read<R>(_ body: () throws -> R) throws -> R {
    if let store { try store.read(body) } else { try body() }
  }
}
