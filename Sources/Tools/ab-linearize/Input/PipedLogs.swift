import Autobase
import AutobaseClassic
import ByteCoding
import Glibc
import Hypercore
import HypercoreCrypto
import RecordStream
import RegistryNode
import StoreToolKit
import ToolKit

/// Logs received as records of `hc-stream(5)`. Records of different logs may be mixed, but each log must be in sequence
/// from its beginning, or from a signed state.
final class PipedLogs {
  /// The logs in the order in which they appeared.
  private(set) var logs: [any CausalLog & AppendableLog] = []
  private(set) var start: SignedStart?
  private(set) var startReader = StartReader()
  private var stream: StreamReader?
  /// The names from core records.
  private(set) var names: [Fixed32: String] = [:]
  private(set) var nodeNames: [Fixed32: String] = [:]
  /// The lengths from core records.
  private var announced: [Fixed32: UInt64] = [:]
  /// The manifests from core records.
  private(set) var manifests: [Fixed32: Manifest] = [:]
  private var places: [Fixed32: Int] = [:]
  private var last: Int?
  private var hasOtherRecords = false

  /// - Parameter readsPipe: whether to read standard input.
  init(readsPipe: Bool = false) throws { stream = readsPipe ? try StreamReader(path: "-") : nil }

  /// Reads the next record; false at the end of the pipe.
  func takeRecord() throws -> Bool {
    guard let record = try stream?.next() else {
      try requireLog()
      return false
    }
    try add(record)
    return true
  }

  /// At the end of the pipe. Records without any log are the output of another stage, not an empty base.
  func requireLog() throws {
    guard logs.isEmpty, hasOtherRecords else { return }
    throw ToolError(
      .usage, "the piped input contains no records from a writer's log",
      hint: "pipe in the output of `hc-log cat --oplog --writers`")
  }

  /// Whether the next record can probably be read without waiting.
  var isReady: Bool { stream?.isReady ?? false }

  /// Waits until a record or the end of the pipe can probably be read; false when a signal asked to end first.
  func waitForInput() -> Bool {
    while stream != nil, !isReady {
      if Signals.termination != nil { return false }
      var items = [0, Signals.terminationDescriptor].map { pollfd(fd: $0, events: Int16(POLLIN), revents: 0) }
      poll(&items, 2, -1)
    }
    return true
  }

  /// Whether nothing arrives for this time.
  func isQuiet(forMilliseconds time: Int32) -> Bool {
    var items = [0, Signals.terminationDescriptor].map { pollfd(fd: $0, events: Int16(POLLIN), revents: 0) }
    return stream != nil && !isReady && poll(&items, 2, time) == 0
  }

  /// The first missing log entry of a log that is shorter than its core record says.
  var awaited: Checkout? {
    logs.first { $0.length < announced[$0.key] ?? 0 }.map { Checkout(key: $0.key, length: $0.length + 1) }
  }

  func log(_ key: Fixed32) -> (any CausalLog & AppendableLog)? { place(key).map { logs[$0] } }

  /// The index of a log. Most records follow one of the same log, so that log is checked first.
  func place(_ key: Fixed32) -> Int? {
    if let last, logs[last].key == key { return last }
    return places[key]
  }

  /// Forgets the blocks before this state. Of the streams of several nodes, the latest state counts.
  func begin(at new: SignedStart) throws {
    func age(_ start: SignedStart) -> (UInt64, UInt64) {
      (start.ordered.info.encryptionLength, start.ordered.system.length)
    }
    if start?.ordered.members.keys.contains(where: { new.ordered.members[$0] != nil }) == false {
      throw ToolError(.usage, "cannot order the input, because it mixes the logs of two different bases")
    }
    if let start, age(new) <= age(start) { return }
    logs = try logs.map { log in
      let (old, offset) = (start?.length(of: log.key) ?? 0, new.length(of: log.key))
      return LogEnd(
        key: log.key, after: offset, try offset < old ? [] : (offset..<max(offset, log.length)).map(log.block))
    }
    start = new
  }

  private func newLog(_ key: Fixed32) -> any CausalLog & AppendableLog {
    start.map { LogEnd(key: key, after: $0.length(of: key)) } ?? KeyedMemoryLog(key: key)
  }

  /// Records of views and of unknown types are ignored.
  func add(_ record: StreamRecord) throws {
    if startReader.wants(record) { return try startReader.take(record).map(begin) ?? () }
    switch record {
    case .core(let core):
      _ = enter(core.core)
      announced[core.core] = core.length
      if let name = core.nodeName { nodeNames[core.core] = NodeName(nearest: name).description }
      if let name = core.name { names[core.core] = name }
      if let manifest = core.manifest.flatMap({ try? Manifest(decoding: $0) }) { manifests[core.core] = manifest }
    case .block(let block): _ = try add(block.value, at: block.seq, of: block.core)
    // Only the block is signed by the writer; the other members may have been edited.
    case .node(let node): _ = try add(node.block, at: node.seq, of: node.core)
    case .truncate(let truncate):
      guard let log = truncate.core.flatMap(log) else { return }
      announced[log.key] = nil
      if truncate.length < log.length { try log.truncate(to: truncate.length) }
    case .view, .append, .other: hasOtherRecords = true
    case .end: break
    }
  }

  private func enter(_ key: Fixed32) -> any CausalLog & AppendableLog {
    let place = place(key) ?? logs.count
    last = place
    if place == logs.count {
      places[key] = place
      logs.append(newLog(key))
    }
    return logs[place]
  }

  /// Adds the next block of a log; false when it was already received.
  func add(_ block: [UInt8], at seq: UInt64, of key: Fixed32) throws -> Bool {
    let log = enter(key)
    if seq < log.length {
      if seq < start?.length(of: key) ?? 0 { return false }
      // Receiving a block twice is harmless, but two different blocks mean that the log was forked.
      guard try log.block(at: seq) == block else {
        throw ToolError(
          .integrity,
          "the input has two different versions of block \(seq) of the log "
            + "\(KeyIdentifier.encode(key)), so the log was forked")
      }
      return false
    }
    guard seq == log.length else {
      throw ToolError(
        .usage,
        "the input has block \(seq) of the log "
          + "\(KeyIdentifier.encode(key)), but lacks the earlier block \(log.length)",
        hint: "ordering needs each log from its first block, so do not use `hc-log cat --range`")
    }
    try log.append([block])
    return true
  }
}

/// A log in memory without its first blocks.
private final class LogEnd: CausalLog, AppendableLog {
  let key: Fixed32
  private let offset: UInt64
  private let rest: MemoryLog

  init(key: Fixed32, after offset: UInt64, _ blocks: [[UInt8]] = []) {
    (self.key, self.offset, rest) = (key, offset, MemoryLog(blocks))
  }

  var length: UInt64 { offset + rest.length }
  var fork: UInt64 { rest.fork }
  func snapshot() -> any ReadableLog { LogEnd(key: key, after: offset, rest.blocks) }
  func append(_ blocks: [[UInt8]]) throws -> UInt64 { try offset + rest.append(blocks) }
  func truncate(to length: UInt64) throws { try rest.truncate(to: max(length, offset) - offset) }

  func block(at index: UInt64) throws -> [UInt8] {
    guard index >= offset, index < length else { throw LogError.blockNotAvailable(index: index, length: length) }
    return try rest.block(at: index - offset)
  }
}
