package import ByteCoding
import Glibc
public import JSON

/// A buffered writer of data to a descriptor.
///
/// Bytes collect in a buffer of 64 KiB and are written in one call; on a terminal, each line is written at once.
/// Pipes and files get text unchanged, a terminal gets it as ``SafeText/terminal(_:)`` spells it.
/// When the reader of a pipe has closed it, the process ends silently, as by SIGPIPE. Other failures are thrown.
/// An output belongs to one thread, ``standard()`` to the main thread.
public final class Output {
  /// The number of bytes that collect before they are written.
  public static let capacity = 1 << 16

  public let isTerminal: Bool
  /// Whether text gets the form for a person at a terminal.
  package let isBrief: Bool
  private let descriptor: Int32
  private let name: String
  private var buffer: [UInt8] = []
  /// Closures that write what other code buffers, see ``atEnd(_:)``.
  private var held: [() throws(ToolError) -> Void] = []
  private var hasFailed = false
  /// Called before the process ends because the reader has closed the pipe. It needs SIGPIPE to be ignored.
  package var onClose: () -> Void = {}

  /// Creates a writer to `descriptor`, which it does not close; messages call it `name`.
  ///
  /// - Parameter isBrief: the form of text; nil for the brief form on a terminal, and the full form elsewhere.
  public init(descriptor: Int32, name: String, isBrief: Bool? = nil) {
    self.descriptor = descriptor
    self.name = name
    isTerminal = System.isTerminal(descriptor)
    self.isBrief = isBrief ?? isTerminal
    buffer.reserveCapacity(Output.capacity)
  }

  /// The columns that a line of the brief form may take; nil in the full form. A person can resize a terminal at any time.
  package var briefWidth: Int? { isBrief ? Terminal.briefColumns(of: descriptor) : nil }

  /// The writer to standard output. All parts of a tool share it, so that their output stays in order. Finished output
  /// is written when the tool ends, even with an error.
  public static func standard() -> Output { shared }
  private nonisolated(unsafe) static let shared = Output(
    descriptor: 1, name: "standard output", isBrief: MessageOptions.ofProcess.isBrief)

  /// Adds raw bytes, even on a terminal; ``writeData(_:force:)`` checks them first.
  public func write(_ bytes: [UInt8]) throws(ToolError) {
    buffer.append(contentsOf: bytes)
    if buffer.count >= Output.capacity { try flush() }
  }

  /// Adds raw bytes; large pieces are written without a copy.
  public func write(_ bytes: UnsafeRawBufferPointer) throws(ToolError) {
    if bytes.count < Output.capacity {
      buffer.append(contentsOf: bytes)
      if buffer.count >= Output.capacity { try flush() }
    } else {
      try flush()
      try check(System.writeAll(descriptor, bytes))
    }
  }

  public func write(_ text: String) throws(ToolError) {
    buffer.append(contentsOf: (isTerminal ? SafeText.terminal(text) : text).utf8)
    if buffer.count >= Output.capacity { try flush() }
  }

  public func line(_ text: String = "") throws(ToolError) {
    buffer.append(contentsOf: (isTerminal ? SafeText.terminal(text) : text).utf8)
    try endLine()
  }

  public func line(_ value: JSON) throws(ToolError) {
    if isTerminal { return try line(value.text()) }
    value.write(to: &buffer)
    try endLine()
  }

  /// Whether texts may have colours.
  public var hasColour: Bool { Terminal.hasColour(isTerminal: isTerminal) }

  /// Adds the title of a table, in bold if the terminal supports it.
  public func title(_ text: String) throws(ToolError) {
    guard hasColour else { return try line(text) }
    try line(drawn: "\u{1b}[1m\(SafeText.terminal(text))\u{1b}[0m")
  }

  /// Adds a line that contains escape sequences. The caller must have escaped untrusted text in it.
  public func line(drawn text: String) throws(ToolError) {
    buffer.append(contentsOf: text.utf8)
    try endLine()
  }

  /// Lets `body` append bytes directly to the buffer, for writers of many small records.
  public func append(_ body: (inout [UInt8]) -> Void) throws(ToolError) {
    body(&buffer)
    if isTerminal || buffer.count >= Output.capacity { try flush() }
  }

  /// Writes all bytes that another writer collected, after our own buffer.
  ///
  /// - Parameter isText: whether the bytes are text of whole lines.
  package func write(_ bytes: inout OutputBuffer, isText: Bool) throws(ToolError) {
    if isTerminal, isText {
      let text = bytes.withUnsafeBytes { String(decoding: $0, as: UTF8.self) }
      bytes.removeAll()
      try write(text)
      return try flush()
    }
    try flush()
    let code = bytes.withUnsafeBytes { System.writeAll(descriptor, $0) }
    bytes.removeAll()
    try check(code)
  }

  public func flush() throws(ToolError) {
    guard !buffer.isEmpty else { return }
    if isTerminal { Progress.erase() }
    let code = buffer.withUnsafeBytes { System.writeAll(descriptor, $0) }
    buffer.removeAll(keepingCapacity: true)
    try check(code)
  }

  /// Registers a closure that writes finished but buffered output when the tool ends.
  ///
  /// Only ``standard()`` calls it; the owner of any other output must flush it.
  public func atEnd(_ body: @escaping () throws(ToolError) -> Void) { if self === Output.shared { held.append(body) } }

  /// Writes all finished output. After a failure, which was already reported, it does nothing.
  func finish() throws(ToolError) {
    guard !hasFailed else { return }
    for write in held { try write() }
    try flush()
  }

  private func check(_ code: Int32) throws(ToolError) {
    if code == EPIPE {
      onClose()
      Output.endQuietly()
    }
    guard code != 0 else { return }
    hasFailed = true
    throw .system("cannot write to \(name)", code)
  }

  private func endLine() throws(ToolError) {
    buffer.append(0x0a)
    if isTerminal || buffer.count >= Output.capacity { try flush() }
  }

  /// Ends the process as SIGPIPE does by default, even where the signal is ignored.
  private static func endQuietly() -> Never {
    signal(SIGPIPE, SIG_DFL)
    raise(SIGPIPE)
    exit(128 + SIGPIPE)
  }
}

extension Output {
  /// Adds arbitrary bytes. A terminal accepts only text, unless `force` is set.
  ///
  /// - Parameter hint: another way that the command offers, for the error.
  /// - Throws: ``ToolError`` with status ``ExitStatus/usage`` for binary data on a terminal.
  public func writeData(_ bytes: [UInt8], force: Bool = false, hint: String? = nil) throws(ToolError) {
    if isTerminal, !force, !Terminal.isText(bytes) {
      throw ToolError(
        .usage, "refusing to write binary data to the terminal",
        hints: ["send it to a file or a pipe"] + (hint.map { [$0] } ?? []))
    }
    if isTerminal, !force { try write(String(decoding: bytes, as: UTF8.self)) } else { try write(bytes) }
  }
}
