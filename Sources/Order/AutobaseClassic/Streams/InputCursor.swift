import Autobase
import ByteCoding
import Hypercore

/// An entry of an input, with its clock as a row.
struct Head {
  var seq: UInt64
  var value: [UInt8]?
  var batch: BatchPosition
  /// The clock, including the previous entry of the same input.
  var clock: RosterClock
}

/// Reads the entries of one input by their positions, fastest one after the other in one direction.
///
/// Reads several blocks at a time, limited in number and size.
struct InputCursor {
  let input: InputLog
  let column: Int
  private let roster: Roster
  private let direction: Direction
  /// The inner value is nil for an oplog, the outer one until the format is known.
  private var decoder: EntryDecoder??
  private let derived: DerivedClocks
  private let epoch: UInt64
  /// The end of the batch that was read last, with its clock.
  private var batchEnd: (seq: UInt64, clock: RosterClock)?
  /// The positions of the oplog batch that was read last.
  private var oplogBatch: Range<UInt64>?
  /// Blocks that were read ahead, in the direction of reading. The first one is block `chunkStart`.
  private var chunk: [[UInt8]] = []
  private var chunkStart: UInt64 = 0

  enum Direction {
    case backward, forward
  }

  private static let chunkCount = 64
  private static let chunkBytes = 1 << 20

  init(_ input: InputLog, column: Int, roster: Roster, direction: Direction, derived: DerivedClocks) {
    self.input = input
    self.column = column
    self.roster = roster
    self.direction = direction
    self.derived = derived
    epoch = input.log.epoch
  }

  mutating func head(at seq: UInt64) throws -> Head {
    let block = try block(at: seq)
    if decoder == nil { decoder = .some(try input.decoder(roster)) }
    guard let entry = try decoder??.decode(block, at: seq) else { return try oplogHead(block, at: seq) }
    if let clock = entry.clock {
      batchEnd = entry.batch.isSingle ? nil : (seq, clock)
      return head(seq, entry.value, entry.batch, clock)
    }
    let (end, isTooLarge) = seq.addingReportingOverflow(entry.batch.rest)
    if isTooLarge { throw input.malformed(seq, "it claims to be part of an impossibly long batch of log entries") }
    if batchEnd?.seq != end {
      let last = try input.log.classicBlock(at: end, of: input.key)
      guard let clock = try decoder??.decode(last, at: end).clock else {
        throw input.malformed(
          seq, "it says that its batch of log entries ends at block \(end), but no batch ends there")
      }
      batchEnd = (end, clock)
    }
    guard let batchEnd else { preconditionFailure("the end of the batch was just read") }
    return head(seq, entry.value, entry.batch, batchEnd.clock)
  }

  private func head(_ seq: UInt64, _ value: [UInt8]?, _ batch: BatchPosition, _ clock: RosterClock) -> Head {
    var head = Head(seq: seq, value: value, batch: batch, clock: clock)
    head.clock.row[column] = seq
    return head
  }

  /// Throws when the input was truncated since it was opened, since blocks that were read may have been replaced.
  func checkEpoch() throws {
    guard input.log.epoch == epoch else { throw ClassicError.truncated(key: input.key) }
  }

  // MARK: Oplogs

  private mutating func oplogHead(_ block: [UInt8], at seq: UInt64) throws -> Head {
    let message = try InputCursor.message(block, of: input, at: seq)
    if !(oplogBatch?.contains(seq) ?? false) { oplogBatch = try measureBatch(message, at: seq) }
    guard let oplogBatch else { preconditionFailure("the batch was just measured") }
    let batch = BatchPosition(index: seq - oplogBatch.lowerBound, rest: oplogBatch.upperBound - seq - 1)
    return head(seq, message.value, batch, try derived.clock(column, seq))
  }

  /// Finds the batch of a message. Messages count down to the end of their batch: … 3, 2, 1.
  private func measureBatch(_ message: OplogMessage, at seq: UInt64) throws -> Range<UInt64> {
    guard message.batch > 0, message.batch <= UInt64.max - seq else {
      throw input.malformed(seq, "it claims an impossible position in its batch of log entries")
    }
    var (start, batch) = (seq, message.batch)
    while start > 0 {
      let previous = try InputCursor.message(
        try input.log.classicBlock(at: start - 1, of: input.key), of: input, at: start - 1)
      if previous.batch != batch + 1 { break }
      (start, batch) = (start - 1, previous.batch)
    }
    return start..<seq + message.batch
  }

  static func message(_ block: [UInt8], of input: InputLog, at seq: UInt64) throws -> OplogMessage {
    do {
      return try OplogMessage(decoding: block)
    } catch {
      throw input.malformed(seq, error.description)
    }
  }

  // MARK: Blocks

  private mutating func block(at seq: UInt64) throws -> [UInt8] {
    let place = direction == .backward ? chunkStart &- seq : seq &- chunkStart
    if place < UInt64(chunk.count) { return chunk[Int(place)] }
    try checkEpoch()
    chunk.removeAll(keepingCapacity: true)
    chunkStart = seq
    let length = input.length
    try input.log.reading {
      var (next, bytes) = (seq, 0)
      while chunk.count < InputCursor.chunkCount && bytes < InputCursor.chunkBytes && next < length {
        do {
          let block = try input.log.block(at: next)
          bytes += block.count
          chunk.append(block)
        } catch LogError.blockNotAvailable {
          break
        }
        if direction == .backward && next == 0 { break }
        next = direction == .backward ? next - 1 : next + 1
      }
    }
    guard let block = chunk.first else {
      throw ClassicError.unavailable(key: input.key, seq: seq, length: length)
    }
    return block
  }
}

extension InputLog {
  /// The largest length, at most `length`, that is the end of an oplog's batch.
  func oplogBoundary(_ length: UInt64) throws -> UInt64 {
    var boundary = length
    while boundary > 0 {
      let message = try InputCursor.message(
        try log.classicBlock(at: boundary - 1, of: key), of: self, at: boundary - 1)
      if message.batch == 1 { break }
      boundary -= 1
    }
    return boundary
  }
}
