import Autobase
import RecordStream
import StoreToolKit
import ToolKit

/// Writes blocks to standard output in one of the forms of `hc-log cat`.
final class BlockWriter {
  enum Format {
    case terminated(UInt8)
    case lengthPrefixed
    case raw
    case blocks
    /// Node records of `hc-stream(5)`.
    case nodes
  }

  private static let binaryHint = "or print it as text with --json"

  private let format: Format
  private let force: Bool
  private let output = Output.standard()
  private let stream: StreamWriter

  init(format: Format, framing: StreamFraming, force: Bool) throws(ToolError) {
    self.format = format
    self.force = force
    stream = try StreamWriter(output, framing: framing, force: force)
  }

  private var isStream: Bool {
    switch format {
    case .blocks, .nodes: true
    case .terminated, .lengthPrefixed, .raw: false
    }
  }

  func open(_ record: StreamCore) throws {
    if isStream { try stream.write(.core(record)) }
  }

  func write(_ block: [UInt8], at index: UInt64, of source: some BlockOrigin) throws {
    switch format {
    case .terminated(let end):
      if block.contains(end) { warnOnce(source, index, end) }
      try output.writeData(block, force: force, hint: Self.binaryHint)
      try output.append { $0.append(end) }
    case .lengthPrefixed:
      try output.writeData(lengthPrefix(block.count), force: force, hint: Self.binaryHint)
      try output.writeData(block, force: force, hint: Self.binaryHint)
    case .raw: try output.writeData(block, force: force, hint: Self.binaryHint)
    case .blocks:
      try stream.write(block: block, at: index, of: source.key, fork: source.fork)
    case .nodes:
      let record: StreamNode
      do {
        record = try StreamNode(core: source.key, seq: index, fork: source.fork, block: block)
      } catch {
        throw UnreadMessage(log: source.text, seq: index, block: block, error)
      }
      try stream.write(.node(record))
    }
  }

  func write(_ start: SignedStart) throws { try stream.write(start) }

  func truncate(_ source: some BlockOrigin, to length: UInt64) throws {
    if isStream {
      try stream.write(.truncate(StreamTruncate(core: source.key, length: length)))
    } else {
      try output.flush()
      Messages.warning(
        "the log \(source.text) was truncated to \(counted(length, "block")) while this command was reading it")
    }
  }

  func end() throws {
    if isStream { try stream.end() }
    try output.flush()
  }

  func flush() throws {
    try stream.flush()
    try output.flush()
  }

  private var hasWarned = false

  private func warnOnce(_ source: some BlockOrigin, _ index: UInt64, _ end: UInt8) {
    guard !hasWarned else { return }
    hasWarned = true
    Messages.warning(
      "block \(index) of \(source.text) contains a \(end == 0 ? "NUL byte" : "line feed"), which also "
        + "separates blocks in the output, so it looks like several blocks (this warning is shown only once)")
    Messages.hint("use --length-prefixed or --json to keep the blocks apart")
  }
}
