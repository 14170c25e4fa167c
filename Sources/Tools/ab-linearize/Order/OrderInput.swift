import Autobase
import AutobaseClassic
import ByteCoding
import Hypercore
import HypercoreArchive
import HypercoreCrypto
import Pipelines
import RecordStream
import StoreToolKit
import ToolKit

/// The logs to order, collected from records of `hc-stream(5)`. Records of different logs may be mixed, but each log
/// must be in sequence.
struct OrderInput {
  /// The part of a writer's log that was read.
  private struct Log {
    let key: Fixed32
    /// The number of log entries before the signed state.
    let offset: UInt64
    var nodes: [StreamNode] = []
    /// The messages of the leading nodes. For classic formats, they are added after all logs are read.
    var messages: [OplogMessage] = []
    var isClassic = false
    /// Why it cannot be ordered.
    var problem: (any Error)?
  }

  /// The core records.
  private(set) var passed: [StreamRecord] = []
  /// Records of unknown types, by the node that followed them. The output repeats them before the same node.
  private(set) var others: [Checkout: [StreamRecord]] = [:]
  /// Records of unknown types that no node has followed yet.
  private(set) var lastOthers: [StreamRecord] = []
  /// The logs, in the order in which they appeared.
  private var entries: [Log] = []
  /// The blocks of the same logs as they arrived: a view is not encrypted like the log of a writer.
  private let received: PipedLogs
  /// The archived views that lack blocks. A system core among them can still tell the indexers.
  private var gappedViews: [ArchivedLog] = []
  /// The logs to order, as indexes of `entries`.
  private var writers: [Int] = []
  /// Whether blocks arrive decrypted, as those of a store do.
  private var isDecrypted = false
  /// Nil when blocks need no decryption.
  private var encryption: OplogEncryption?
  private var ciphers: [Fixed32: any BlockEncryption] = [:]
  /// The name of a log in the store from which the logs are read.
  private var storedName: (Fixed32) -> String? = { _ in nil }
  /// Whether the user selected some of the logs. The other logs may then be unusable.
  private let isPicking: Bool

  private init(isPicking: Bool) throws {
    received = try PipedLogs()
    self.isPicking = isPicking
  }

  /// Reads the logs to order. Which ones these are is decided as for all commands, by the returned ``OpenLogs``.
  ///
  /// - Parameters:
  ///   - more: logs to read in addition to those of `--input`.
  ///   - open: the logs of the store, if they are already open.
  static func read(_ sources: LogSources, _ more: [LogReference], open: OpenLogs?) throws -> (OrderInput, OpenLogs) {
    var input = try OrderInput(isPicking: !(sources.input + more).isEmpty)
    let logs: OpenLogs
    if sources.isPiped {
      input.encryption = try OplogEncryption(sources.base)
      try input.readArchives(sources)
      if sources.stdin { try input.readRecords() }
      logs = try OpenLogs(sources, more, received: input.received, views: input.gappedViews)
    } else {
      logs = try open ?? OpenLogs(sources, more)
      input.storedName = logs.name
      input.isDecrypted = logs.encryption != nil
      try logs.forEachBlock(open: { try input.open($0) }, { try input.add($0) })
    }
    try input.choose(logs.inputs.map(\.key))
    return (input, logs)
  }

  private mutating func choose(_ keys: [Fixed32]) throws {
    writers = keys.compactMap(received.place)
    let chosen = Set(keys)
    passed.removeAll { record in if case .core(let core) = record { !chosen.contains(core.core) } else { false } }
    for place in writers { if let problem = entries[place].problem { throw problem } }
    try decodeClassic()
  }

  private mutating func readRecords() throws {
    let batches = RecordBatches(try StreamReader(path: "-"))
    // An error must end the command at once, without waiting for a slow sender.
    let ahead = ReadAhead(limit: 4, waitsForEnd: false) { try batches.next() }
    while let records = try ahead.next() {
      for record in records { try add(record) }
    }
    try received.requireLog()
  }

  private mutating func readArchives(_ sources: LogSources) throws {
    let archived = try ArchivedLogs(sources.archive, findsBase: !isPicking)
    try archived.start.map(received.begin)
    for log in archived.logs {
      var core = StreamCore(core: log.key, length: log.length, fork: log.fork)
      core.name = log.head.name
      core.manifest = log.head.manifest?.encoded()
      try open(core)
      for seq in min(archived.start?.length(of: log.key) ?? 0, log.length)..<log.length {
        guard log.has(seq) else {
          if isView(log.key) { gappedViews.append(log) }
          if archived.mayLack(seq, of: log.key) { break }
          try refuse(log.key, ClassicError.unavailable(key: log.key, seq: seq, length: log.length))
          break
        }
        try add(StreamBlock(core: log.key, seq: seq, fork: log.fork, value: log.block(at: seq)))
      }
    }
  }

  var logs: [WriterMessages] { writers.map { WriterMessages(key: entries[$0].key, messages: entries[$0].messages) } }

  /// For each log whose last batch is incomplete, the first node that was left out.
  var unfinished: [Checkout] {
    writers.map { entries[$0] }.filter { $0.messages.count < $0.nodes.count }
      .map { Checkout(key: $0.key, length: $0.offset + UInt64($0.messages.count) + 1) }
  }

  func record(_ node: Checkout) -> StreamNode? {
    guard let place = received.place(node.key) else { return nil }
    let index = Int(node.length) - Int(entries[place].offset) - 1
    return entries[place].nodes.indices.contains(index) ? entries[place].nodes[index] : nil
  }

  /// - Parameter named: those of `--indexer`.
  func indexers(_ logs: OpenLogs, named: KnownIndexers?) throws -> KnownIndexers {
    let classic = writers.count { entries[$0].isClassic }
    if classic == writers.count, logs.start == nil { return named ?? .nobody }
    guard classic == 0 else { return named ?? .unknown(missing: []) }
    var keys = SystemKeys()
    for place in writers { for message in entries[place].messages { keys.note(message, of: entries[place].key) } }
    let search = IndexerSearch(logs: logs, systemKeys: keys)
    return try logs.read { try named?.completed(by: search) ?? search.find() }
  }

  // MARK: Records

  private mutating func add(_ record: StreamRecord) throws {
    if received.startReader.wants(record) {
      let before = received.start
      try received.add(record)
      guard received.start !== before else { return }
      entries = zip(entries, received.logs).map { old, kept in
        var log = newLog(old.key)
        let dropped = old.nodes.count - Int(kept.length - log.offset)
        (log.nodes, log.messages) = (Array(old.nodes.dropFirst(dropped)), Array(old.messages.dropFirst(dropped)))
        log.problem = old.problem
        return log
      }
      return
    }
    switch record {
    case .core(let core): try open(core)
    case .block(let block): try add(block)
    // Only the block is signed by the writer; the other members may have been edited.
    case .node(var node):
      guard try isNew(node.block, at: node.seq, of: node.core) else { return }
      node.block = try decrypted(node.block, at: node.seq, of: node.core)
      try append(node)
    case .truncate(let truncate):
      guard let core = truncate.core else { return lastOthers.append(record) }
      try received.add(record)
      guard let place = received.place(core) else { return }
      let length = Int(received.logs[place].length - entries[place].offset)
      entries[place].nodes.removeSubrange(length...)
      // Messages are read up to the first block that is not one.
      if !entries[place].isClassic, entries[place].messages.count > length {
        entries[place].messages.removeSubrange(length...)
      }
    case .end: break
    case .view, .append, .other:
      try received.add(record)
      lastOthers.append(record)
    }
  }

  private mutating func decrypted(_ block: [UInt8], at seq: UInt64, of core: Fixed32) throws -> [UInt8] {
    guard let encryption, !isView(core) else { return block }
    if ciphers[core] == nil { ciphers[core] = try encryption.cipher(core, received.manifests[core]) }
    return try ciphers[core]?.decrypt(block, at: seq) ?? block
  }

  private func isView(_ core: Fixed32) -> Bool { received.manifests[core].map(ViewIdentity.isOfView) == true }

  /// Notes why a log cannot be ordered, and ends the command at once if it is sure to be needed.
  private mutating func refuse(_ core: Fixed32, _ problem: any Error) throws {
    guard isPicking || isView(core), let place = received.place(core) else { throw problem }
    entries[place].problem = entries[place].problem ?? problem
  }

  private mutating func open(_ core: StreamCore) throws {
    passed.append(.core(core))
    try received.add(.core(core))
    enter(core.core)
  }

  private mutating func enter(_ core: Fixed32) {
    if received.place(core) == entries.count { entries.append(newLog(core)) }
  }

  private func newLog(_ key: Fixed32) -> Log { Log(key: key, offset: received.start?.length(of: key) ?? 0) }

  private mutating func add(_ block: StreamBlock) throws {
    guard try isNew(block.value, at: block.seq, of: block.core) else { return }
    var node = StreamNode(
      core: block.core, seq: block.seq, fork: block.fork,
      block: try decrypted(block.value, at: block.seq, of: block.core), heads: [], batch: 1, value: nil,
      optimistic: false)
    node.extra = block.extra
    try append(node, isDecoded: false)
  }

  /// Whether a block is the next one of its log; false when it was already received.
  private mutating func isNew(_ block: [UInt8], at seq: UInt64, of core: Fixed32) throws -> Bool {
    let isNew = try received.add(block, at: seq, of: core)
    enter(core)
    return isNew
  }

  /// - Parameter isDecoded: whether the record already contains the decoded members.
  private mutating func append(_ node: StreamNode, isDecoded: Bool = true) throws {
    guard let place = received.place(node.core) else { preconditionFailure("the log was entered") }
    if !lastOthers.isEmpty {
      others[Checkout(key: node.core, length: node.seq + 1), default: []] += lastOthers
      lastOthers = []
    }
    if node.seq == 0 {
      let format = NodeFormat.detect(firstBlock: node.block)?.format
      entries[place].isClassic = format == .alpha8 || format == .alpha9
    }
    guard !entries[place].isClassic, entries[place].problem == nil else { return entries[place].nodes.append(node) }
    var message: OplogMessage
    do {
      message = try OplogMessage(decoding: node.block)
    } catch {
      let name = storedName(node.core) ?? received.names[node.core].map(SafeText.line)
      let log = name ?? KeyIdentifier.encode(node.core)
      let problem = UnreadMessage(
        log: log, seq: node.seq, block: node.block, error, isDecrypted: isDecrypted || encryption != nil)
      try refuse(node.core, problem.toolError)
      return entries[place].nodes.append(node)
    }
    if isDecoded {
      // Both have the same value, so keep one copy. It is the copy made by the reading thread, since freeing that one
      // here would contend for the allocator's lock.
      if node.value == message.value { message.value = node.value }
      entries[place].nodes.append(node)
    } else {
      var decoded = StreamNode(core: node.core, seq: node.seq, fork: node.fork, block: node.block, message: message)
      decoded.extra = node.extra
      entries[place].nodes.append(decoded)
    }
    entries[place].messages.append(message)
  }

  // MARK: Classic inputs

  private mutating func decodeClassic() throws {
    var history = ClassicHistory()
    let classic = writers.filter { entries[$0].isClassic }
    for place in classic { try history.add(KeyedMemoryLog(key: entries[place].key, entries[place].nodes.map(\.block))) }
    for place in classic {
      for (index, node) in history[entries[place].key].enumerated() {
        let message = OplogMessage(heads: history.heads(of: node), batch: node.batch.rest + 1, value: node.value)
        entries[place].messages.append(message)
        entries[place].nodes[index].heads = message.heads.map { Checkout(key: $0.key, length: $0.length) }
        entries[place].nodes[index].batch = message.batch
        entries[place].nodes[index].value = message.value
      }
    }
  }
}
