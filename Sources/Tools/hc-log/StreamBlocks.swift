import ByteCoding
import HypercoreCrypto
import RecordStream
import ToolKit

/// Reads the blocks of one log, or of one view, from records of `hc-stream(5)`.
final class StreamBlocks: BlockInput {
  /// The log or view that a block belongs to.
  private enum Source: Equatable, CustomStringConvertible {
    case log(Fixed32)
    case view(ExactText)

    var description: String {
      switch self {
      case .log(let key): KeyIdentifier.encode(key)
      case .view(let name): "the view \(name.text)"
      }
    }
  }

  private var reader: StreamReader
  /// The source that the user selected; nil when the input must have only one.
  private let wanted: String?
  private let limit: Int
  private var source: Source?
  /// The expected index of the next block; nil before the first one.
  private var next: UInt64?
  /// Nil before the first record. Then whether one has shown that the source may have no blocks to give.
  private var mayBeEmpty: Bool?

  /// Opens the file at `path`.
  ///
  /// - Parameters:
  ///   - wanted: the key of the log, or the name of the view, to read.
  ///   - limit: the maximum size of a block.
  init(path: String, wanted: String?, limit: Int) throws(ToolError) {
    reader = try StreamReader(path: path)
    self.wanted = wanted
    self.limit = limit
  }

  func nextBatch(maximum: Int, bytes: Int) throws(ToolError) -> [[UInt8]] {
    var batch: [[UInt8]] = []
    var size = 0
    while batch.count < maximum, size < bytes {
      if !batch.isEmpty, !reader.isReady { break }
      guard let record = try reader.next() else {
        if source == nil, mayBeEmpty.take() == false {
          Messages.warning("nothing was appended, because the input has no blocks of \(wanted ?? "a log or a view")")
        }
        break
      }
      guard let block = try block(of: record) else { continue }
      size += block.count
      batch.append(block)
    }
    return batch
  }

  private func block(of record: StreamRecord) throws(ToolError) -> [UInt8]? {
    switch record {
    case .end: break
    case .core(let core) where isWanted(.log(core.core)): mayBeEmpty = true
    case .view(let view) where view.length == 0 && isWanted(.view(ExactText(view.view))): mayBeEmpty = true
    default: mayBeEmpty = mayBeEmpty ?? false
    }
    return switch record {
    case .block(let block): try take(block.value, .log(block.core), block.seq)
    case .node(let node): try take(node.block, .log(node.core), node.seq)
    case .append(let append): try take(append.value, .view(ExactText(append.view)), append.seq)
    case .truncate(let truncation): try refuse(truncation)
    case .core, .view, .end, .other: nil
    }
  }

  private func take(_ block: [UInt8], _ source: Source, _ seq: UInt64) throws(ToolError) -> [UInt8]? {
    guard isWanted(source) else { return nil }
    if let first = self.source, first != source {
      throw ToolError(
        .usage, "the input mixes blocks from two sources, \(first) and \(source)",
        hint: "choose one of them with --from")
    }
    self.source = source
    if let next, next != seq {
      throw ToolError(
        .usage, "the input is out of sequence: expected block \(next) of \(source), but found block \(seq)")
    }
    if block.count > limit {
      throw ToolError(
        .usage, "block \(seq) of \(source) has \(counted(block.count, "byte")), which exceeds the limit of \(limit)")
    }
    next = seq + 1
    return block
  }

  /// Refuses a truncation of blocks that may have been appended already.
  private func refuse(_ truncation: StreamTruncate) throws(ToolError) -> [UInt8]? {
    guard let source = truncation.core.map({ Source.log($0) }) ?? truncation.view.map({ Source.view(ExactText($0)) }),
      source == self.source, let next, truncation.length < next
    else { return nil }
    throw ToolError(
      .refused,
      "cannot continue: the source (\(source)) was truncated to \(counted(truncation.length, "block")), "
        + "which removes blocks that this command has already read (up to length \(next))",
      hint: "the blocks that were already appended remain in the log")
  }

  private func isWanted(_ source: Source) -> Bool {
    guard let wanted else { return true }
    switch source {
    case .log(let key): return (try? KeyIdentifier.decode(wanted)) == key
    case .view(let name): return name == ExactText(wanted)
    }
  }
}
