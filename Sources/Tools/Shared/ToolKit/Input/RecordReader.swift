import Glibc

/// Reads records from a descriptor, 64 KiB at a time.
public struct RecordReader: ~Copyable {
  /// The default limit of a record: 15 MiB, the largest block that other implementations accept.
  public static let defaultLimit = 15 << 20

  private let descriptor: Int32
  private let name: String
  private let framing: RecordFraming
  private let limit: Int
  private let closes: Bool
  private(set) var buffer: [UInt8]
  private var start = 0
  private var end = 0
  private var atEnd = false
  private let encoding: InputEncoding?
  /// Set when the records are text.
  private var decoder: TextDecoder?
  /// Bytes of a text before decoding.
  private var rawText: [UInt8] = []
  /// A fault of the text, which is thrown after the lines before it, so that a user can resume at the line that it names.
  private var failure: ToolError?
  public private(set) var count: UInt64 = 0
  /// Whether the stream has ended within the last record that was returned, before its terminator.
  package private(set) var lacksTerminator = false

  /// Reads records from the file at `path`; `-` is standard input.
  ///
  /// - Parameter encoding: that of a text; nil if the command has no `--encoding` for this file, which is then UTF-8.
  /// - Parameter isReplaceable: whether this tool may replace the file later, for example because it stores the tool's
  ///   state.
  package init(
    path: String, framing: RecordFraming, encoding: InputEncoding? = nil, limit: Int = defaultLimit,
    isReplaceable: Bool = false
  ) throws(ToolError) {
    if path == "-" {
      Messages.awaitTyping()
      self.init(
        descriptor: 0, name: "standard input", framing: framing, encoding: encoding, limit: limit, closes: false)
      return
    }
    if !isReplaceable { try OutputGuard.willRead(path) }
    let descriptor = open(path, O_RDONLY | O_CLOEXEC)
    if descriptor < 0 { throw .system("cannot open \(path)", errno) }
    self.init(descriptor: descriptor, name: path, framing: framing, encoding: encoding, limit: limit, closes: true)
  }

  /// Reads records from an open descriptor; messages call it `name`.
  ///
  /// - Parameter limit: the largest record in bytes.
  package init(
    descriptor: Int32, name: String, framing: RecordFraming, encoding: InputEncoding? = nil, limit: Int = defaultLimit,
    closes: Bool = false
  ) {
    self.descriptor = descriptor
    self.name = name
    self.framing = framing
    self.encoding = encoding
    self.limit = limit
    self.closes = closes
    buffer = [UInt8](repeating: 0, count: 1 << 16)
    if framing == .text || framing == .textLines {
      decoder = TextDecoder(encoding ?? .utf8)
      rawText = [UInt8](repeating: 0, count: 1 << 16)
    }
  }

  deinit { if closes { close(descriptor) } }

  /// The next record, or nil at the end.
  ///
  /// - Throws: ``ToolError``: usage for a truncated record or one over the limit, local I/O when reading fails.
  public mutating func next() throws(ToolError) -> [UInt8]? {
    let record: [UInt8]?
    switch framing {
    case .lines, .textLines: record = try terminated(by: 0x0a)
    case .nul: record = try terminated(by: 0)
    case .lengthPrefixed: record = try prefixed()
    case .whole: record = try whole()
    case .text:
      record = try whole()
      if let record, let found = TextDecoder.invalidByte(in: record) {
        throw TextFault.invalidByte(found.byte).error(line: found.line, of: name, in: encoding)
      }
    }
    if record != nil { count += 1 }
    return record
  }

  /// Throws unless a line of this text is UTF-8.
  package func requireUTF8(_ line: [UInt8], number: Int) throws(ToolError) {
    guard let found = TextDecoder.invalidByte(in: line) else { return }
    throw TextFault.invalidByte(found.byte).error(line: number, of: name, in: encoding)
  }

  /// The records that can be read without waiting: at least one unless the stream ended, and at most `maximum` records
  /// or about `bytes` bytes. Only the first record is waited for.
  public mutating func nextBatch(maximum: Int, bytes: Int) throws(ToolError) -> [[UInt8]] {
    var batch: [[UInt8]] = []
    var size = 0
    while batch.count < maximum, size < bytes {
      if !batch.isEmpty, !isReady { break }
      guard let record = try next() else { break }
      size += record.count
      batch.append(record)
    }
    return batch
  }

  /// Whether ``next()`` will probably return without waiting.
  public var isReady: Bool { hasWholeRecord || inputIsReady }

  private var hasWholeRecord: Bool {
    switch framing {
    case .lines, .textLines: find(0x0a, from: start) != nil
    case .nul: find(0, from: start) != nil
    case .lengthPrefixed, .whole, .text: false
    }
  }

  private var inputIsReady: Bool {
    if atEnd || failure != nil { return true }
    var query = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
    return poll(&query, 1, 0) > 0
  }

  private mutating func terminated(by terminator: UInt8) throws(ToolError) -> [UInt8]? {
    var searched = start
    while true {
      if let index = find(terminator, from: searched) {
        if index - start > limit { throw tooLarge() }
        let record = Array(buffer[start..<index])
        start = index + 1
        return record
      }
      if end - start > limit { throw tooLarge() }
      let length = end - start
      if try !fill() {
        guard start < end else { return nil }
        lacksTerminator = true
        return take(end - start)
      }
      searched = start + length
    }
  }

  private mutating func prefixed() throws(ToolError) -> [UInt8]? {
    if start == end, try !fill() { return nil }
    let first = buffer[start]
    let width = first <= 0xfc ? 0 : 1 << (Int(first) - 0xfc)
    try need(1 + width)
    var length = UInt64(first)
    if width > 0 {
      length = 0
      for i in (0..<width).reversed() { length = length << 8 | UInt64(buffer[start + 1 + i]) }
    }
    if length > UInt64(limit) { throw tooLarge() }
    start += 1 + width
    try need(Int(length))
    return take(Int(length))
  }

  private mutating func whole() throws(ToolError) -> [UInt8]? {
    if count > 0 { return nil }
    while try fill() { if end - start > limit { throw tooLarge() } }
    return take(end - start)
  }

  private mutating func take(_ length: Int) -> [UInt8] {
    let record = Array(buffer[start..<start + length])
    start += length
    return record
  }

  private mutating func need(_ length: Int) throws(ToolError) {
    while end - start < length {
      if try !fill() {
        throw ToolError(
          .usage, "\(name) ends in the middle of record \(count + 1)",
          hint: "the input was cut off or is not length-prefixed")
      }
    }
  }

  private func find(_ byte: UInt8, from index: Int) -> Int? {
    buffer.withUnsafeBytes { bytes in
      guard index < end, let base = bytes.baseAddress else { return nil }
      guard let hit = memchr(base + index, Int32(byte), end - index) else { return nil }
      return UnsafeRawPointer(hit) - base
    }
  }

  private func tooLarge() -> ToolError {
    let isArray = framing == .textLines && buffer[start] == UInt8(ascii: "[")
    return ToolError(
      .usage, "record \(count + 1) of \(name) is larger than \(counted(limit, "byte"))",
      hint: isArray
        ? "`jq -c '.[]'` writes each item of a JSON array on a line of its own"
        : "check that the input uses the expected separator between records")
  }

  /// Reads more bytes after `end`; false at the end of the stream.
  private mutating func fill() throws(ToolError) -> Bool {
    if let failure { throw failure }
    if atEnd { return false }
    if start > 0 {
      buffer.withUnsafeMutableBytes { _ = memmove($0.baseAddress!, $0.baseAddress! + start, end - start) }
      end -= start
      start = 0
    }
    if end == buffer.count { buffer.append(contentsOf: repeatElement(0, count: buffer.count)) }
    if decoder != nil { return try fillWithText() }
    let offset = end
    let count = try System.receive(descriptor, name) {
      buffer.withUnsafeMutableBytes { read(descriptor, $0.baseAddress! + offset, $0.count - offset) }
    }
    end += count
    atEnd = count == 0
    return !atEnd
  }

  /// Reads and decodes more text after `end`; false at the end of the stream.
  private mutating func fillWithText() throws(ToolError) -> Bool {
    var text: [UInt8] = []
    while text.isEmpty, !atEnd {
      let count = try System.receive(descriptor, name) {
        rawText.withUnsafeMutableBytes { read(descriptor, $0.baseAddress, $0.count) }
      }
      atEnd = count == 0
      do throws(TextFault) {
        try decoder?.decode(rawText[..<count], isLast: atEnd, to: &text)
      } catch {
        let line = Int(self.count) + 1 + (buffer[start..<end] + text).count { $0 == 0x0a }
        let refusal = error.error(line: line, of: name, in: encoding)
        // In UTF-16, what seems to be the first line is none.
        if text.isEmpty || error == .nul && line <= 2 { throw refusal }
        failure = refusal
      }
    }
    if text.isEmpty { return false }
    if buffer.count - end < text.count {
      buffer.append(contentsOf: repeatElement(0, count: max(buffer.count, text.count)))
    }
    buffer.replaceSubrange(end..<end + text.count, with: text)
    end += text.count
    return true
  }
}
