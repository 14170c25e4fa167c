import Autobase
import AutobaseClassic
import ByteCoding
import Corestore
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
    var nodes: [StreamNode] = []
    /// The messages of the leading nodes. For classic formats, they are added after all logs are read.
    var messages: [OplogMessage] = []
    var isClassic = false
    /// Why it is not the log of a writer.
    var problem: ToolError?
  }

  /// The core records.
  private(set) var passed: [StreamRecord] = []
  /// Records of unknown types, by the node that followed them. The output repeats them before the same node.
  private(set) var others: [Checkout: [StreamRecord]] = [:]
  /// Records of unknown types that no node has followed yet.
  private(set) var lastOthers: [StreamRecord] = []
  /// The logs, in the order in which they appeared.
  private var entries: [Log] = []
  /// The blocks of the same logs, decrypted.
  private let received: PipedLogs
  /// The logs to order, as indexes of `entries`.
  private var writers: [Int] = []
  /// Nil when the logs are not encrypted. Blocks of a store are decrypted by ``OpenLogs``.
  private var encryption: OplogEncryption?
  private var ciphers: [Fixed32: any BlockEncryption] = [:]
  /// Whether the user selected some of the logs. The other logs may then be unusable.
  private let isPicking: Bool

  /// - Parameters:
  ///   - more: logs to read in addition to those of `--input`.
  ///   - open: the store, if it is already open.
  init(_ sources: LogSources, _ more: [LogReference] = [], in open: Corestore? = nil) throws {
    received = try PipedLogs()
    let named = sources.input + more
    isPicking = !named.isEmpty
    if sources.isPiped {
      encryption = try OplogEncryption(sources.base)
      try readArchives(sources)
      if sources.stdin { try readRecords() }
    } else {
      try readStore(sources, named, open)
    }
    writers = Array(entries.indices)
    if sources.isPiped, !named.isEmpty {
      writers = try named.map { try find($0) }
      let keys = Set(writers.map { entries[$0].key })
      passed.removeAll { record in if case .core(let core) = record { !keys.contains(core.core) } else { false } }
    }
    for place in writers { if let problem = entries[place].problem { throw problem } }
    try decodeClassic()
  }

  private func find(_ reference: LogReference) throws -> Int {
    if let key = reference.key, let place = received.place(key) { return place }
    let place = entries.firstIndex { received.names[$0.key]?.isExactly(reference.text) == true }
    guard let place else { throw OpenLogs.notPiped(reference) }
    return place
  }

  private mutating func readRecords() throws {
    let batches = RecordBatches(try StreamReader(path: "-"))
    // An error must end the command at once, without waiting for a slow sender.
    let ahead = ReadAhead(limit: 4, waitsForEnd: false) { try batches.next() }
    while let records = try ahead.next() {
      for record in records { try add(record) }
    }
  }

  private mutating func readArchives(_ sources: LogSources) throws {
    for log in try sources.archivedLogs() {
      var core = StreamCore(core: log.key, length: log.length, fork: log.fork)
      core.name = log.head.name
      core.manifest = log.head.manifest?.encoded()
      try open(core)
      for seq in 0..<log.length {
        guard log.has(seq) else { throw ClassicError.unavailable(key: log.key, seq: seq, length: log.length) }
        let value = try decrypted(log.block(at: seq), at: seq, of: log.key)
        try add(StreamBlock(core: log.key, seq: seq, fork: log.fork, value: value))
      }
    }
  }

  private mutating func readStore(_ sources: LogSources, _ named: [LogReference], _ store: Corestore?) throws {
    let logs = try OpenLogs(sources, named, in: store)
    encryption = logs.encryption
    try logs.forEachBlock(open: { try open($0) }, { try add($0) })
  }

  var logs: [WriterMessages] { writers.map { WriterMessages(key: entries[$0].key, messages: entries[$0].messages) } }

  /// For each log whose last batch is incomplete, the first node that was left out.
  var unfinished: [Checkout] {
    writers.map { entries[$0] }.filter { $0.messages.count < $0.nodes.count }
      .map { Checkout(key: $0.key, length: UInt64($0.messages.count) + 1) }
  }

  func record(_ node: Checkout) -> StreamNode? {
    guard let nodes = received.place(node.key).map({ entries[$0].nodes }) else { return nil }
    return node.length >= 1 && node.length <= UInt64(nodes.count) ? nodes[Int(node.length) - 1] : nil
  }

  func indexers() throws -> KnownIndexers {
    let classic = writers.count { entries[$0].isClassic }
    if classic == writers.count { return .nobody }
    guard classic == 0 else { return .unknown }
    var keys = SystemKeys()
    for place in writers { for message in entries[place].messages { keys.note(message, of: entries[place].key) } }
    let search = IndexerSearch(
      logs: writers.map { received.logs[$0] }, systemKeys: keys, manifest: { received.manifests[$0] },
      // With encryption, all blocks were decrypted as those of writers, which garbles the system view.
      log: { encryption == nil ? received.log($0) : nil }, encryption: encryption?.base)
    return KnownIndexers(try search.find())
  }

  // MARK: Records

  private mutating func add(_ record: StreamRecord) throws {
    switch record {
    case .core(let core): try open(core)
    case .block(var block):
      block.value = try decrypted(block.value, at: block.seq, of: block.core)
      try add(block)
    // Only the block is signed by the writer; the other members may have been edited.
    case .node(var node):
      node.block = try decrypted(node.block, at: node.seq, of: node.core)
      if try isNew(node.block, at: node.seq, of: node.core) { try append(node) }
    case .truncate(let truncate):
      guard let core = truncate.core else { return lastOthers.append(record) }
      try received.add(record)
      guard let place = received.place(core) else { return }
      let length = Int(received.logs[place].length)
      entries[place].nodes.removeSubrange(length...)
      // Messages are read up to the first block that is not one.
      if !entries[place].isClassic, entries[place].messages.count > length {
        entries[place].messages.removeSubrange(length...)
      }
    case .end: break
    case .view, .append, .other: lastOthers.append(record)
    }
  }

  private mutating func decrypted(_ block: [UInt8], at seq: UInt64, of core: Fixed32) throws -> [UInt8] {
    guard let encryption else { return block }
    if ciphers[core] == nil { ciphers[core] = try encryption.cipher(core, received.manifests[core]) }
    return try ciphers[core]?.decrypt(block, at: seq) ?? block
  }

  private mutating func open(_ core: StreamCore) throws {
    passed.append(.core(core))
    try received.add(.core(core))
    enter(core.core)
  }

  private mutating func enter(_ core: Fixed32) {
    if received.place(core) == entries.count { entries.append(Log(key: core)) }
  }

  private mutating func add(_ block: StreamBlock) throws {
    guard try isNew(block.value, at: block.seq, of: block.core) else { return }
    var node = StreamNode(
      core: block.core, seq: block.seq, fork: block.fork, block: block.value, heads: [], batch: 1, value: nil,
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
      let log = KeyIdentifier.encode(node.core)
      let problem = UnreadMessage(log: log, seq: node.seq, error, isDecrypted: encryption != nil).toolError
      guard isPicking else { throw problem }
      entries[place].problem = problem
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
    for place in classic { try history.add(received.logs[place]) }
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
