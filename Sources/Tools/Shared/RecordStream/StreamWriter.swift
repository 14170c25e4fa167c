public import ByteCoding
public import ToolKit

/// Writes records of `hc-stream(5)` as lines or frames, and counts them for the end record.
///
/// Records are buffered and go to an ``Output`` in large pieces; on a terminal, one by one. Call ``end()`` to complete
/// the stream.
public final class StreamWriter {
  public let framing: StreamFraming
  /// The number of records since the beginning or the last end record.
  public private(set) var count: UInt64 = 0

  private let output: Output
  private var bytes = OutputBuffer()
  private var lines = LineEncoder()

  /// Creates a writer to `output`.
  ///
  /// - Parameter force: whether frames may be written to a terminal.
  /// - Throws: ``ToolError`` with status ``ExitStatus/usage`` for frames on a terminal.
  public init(_ output: Output, framing: StreamFraming = .lines, force: Bool = false) throws(ToolError) {
    if framing == .frames, output.isTerminal, !force {
      throw ToolError(
        .usage, "refusing to write binary records to the terminal",
        hints: ["send them to a file or a pipe", "or leave out --frames"])
    }
    self.output = output
    self.framing = framing
    // An error flushes the records without an end record, so that the reader knows that the stream is incomplete.
    output.atEnd { [self] () throws(ToolError) in try flush() }
  }

  public convenience init(_ options: StreamOptions) throws(ToolError) {
    try self.init(.standard(), framing: options.framing)
  }

  /// Writes a record. To finish the stream, use ``end()``, which adds an end record with the right count.
  public func write(_ record: StreamRecord) throws(ToolError) {
    switch framing {
    case .lines: lines.append(record, to: &bytes)
    case .frames: StreamFrame.append(record, to: &bytes)
    }
    if case .end = record { count = 0 } else { count += 1 }
    if output.isTerminal || bytes.count >= Output.capacity { try flush() }
  }

  public func write(block value: [UInt8], at seq: UInt64, of core: Fixed32, fork: UInt64) throws(ToolError) {
    try write(.block(StreamBlock(core: core, seq: seq, fork: fork, value: value)))
  }

  public func end() throws(ToolError) {
    try write(.end(StreamEnd(records: count)))
    try flush()
  }

  public func flush() throws(ToolError) { try output.write(&bytes, isText: framing == .lines) }
}
