import ByteCoding
import Hypercore

/// An input of a base: its log, its format as soon as it is known, and the length at which it is frozen.
final class InputLog {
  let log: any CausalLog
  let key: Fixed32
  /// Entries from this position on are ignored; nil when the input is not frozen.
  let frozenLength: UInt64?
  let table: KeyTable
  private var known: (epoch: UInt64, format: NodeFormat)?

  init(_ log: any CausalLog, frozenLength: UInt64? = nil) {
    self.log = log
    self.frozenLength = frozenLength
    key = log.key
    table = KeyTable(key: log.key, log: log)
  }

  /// The number of entries that count.
  var length: UInt64 { min(log.length, frozenLength ?? .max) }

  /// The format of the entries; nil while the log is empty.
  func format() throws -> NodeFormat? {
    if let known, known.epoch == log.epoch { return known.format }
    guard log.length > 0 else { return nil }
    let first = try log.classicBlock(at: 0, of: key)
    guard let found = NodeFormat.detect(firstBlock: first), found.role == .input else {
      throw ClassicError.unknownFormat(key: key)
    }
    known = (log.epoch, found.format)
    return found.format
  }

  /// The decoder for blocks with stored clocks; nil for an oplog.
  func decoder(_ roster: Roster) throws -> EntryDecoder? {
    guard let format = try format() else { throw ClassicError.unavailable(key: key, seq: 0, length: 0) }
    return format == .v7 ? nil : EntryDecoder(self, format: format, roster: roster)
  }

  func malformed(_ seq: UInt64, _ reason: String) -> ClassicError { .malformed(key: key, seq: seq, reason: reason) }
}
