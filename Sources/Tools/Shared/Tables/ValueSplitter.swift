import JSON
import SchemaJSON
import ToolKit

/// Extracts JSON values from a text: each on its own line, over several lines, several on one line, or all in one
/// array.
struct ValueSplitter {
  /// Whether a value may be an array. Then the outermost array counts as a value, too.
  let takesArrays: Bool
  /// The unread part of a line.
  private var rest: LineSource.Line?
  /// The line on which the array of all requests begins; nil when no such array is open.
  private var openArray: Int?

  init(takesArrays: Bool) { self.takesArrays = takesArrays }

  var isInArray: Bool { openArray != nil }

  /// Whether another value may follow without reading more input.
  var hasRest: Bool { rest.map { !$0.isBlank } ?? false }

  mutating func next(_ source: inout LineSource) throws(ToolError) -> RequestReader.Item? {
    while let line = try takeLine(&source) {
      guard let start = line.indentation else { continue }
      switch line.bytes[start] {
      case UInt8(ascii: ","):
        rest = Self.end(of: line, from: start + 1)
        continue
      case UInt8(ascii: "[") where !takesArrays && openArray == nil:
        openArray = line.number
        rest = Self.end(of: line, from: start + 1)
        continue
      case UInt8(ascii: "]") where openArray != nil:
        openArray = nil
        rest = Self.end(of: line, from: start + 1)
        continue
      case UInt8(ascii: "{"), UInt8(ascii: "["):
        if line.start == 0, let value = try? JSON(parsingExactly: line.bytes) {
          return RequestReader.Item(line: line.number, content: .success(value))
        }
        return try collect(line, from: start, &source)
      default: return item(line.number, Array(line.bytes[line.start...]))
      }
    }
    guard let number = openArray else { return nil }
    openArray = nil
    return RequestReader.Item(
      line: number, content: .failure(FormError("the array that begins here never ends: the text was cut off")))
  }

  private mutating func takeLine(_ source: inout LineSource) throws(ToolError) -> LineSource.Line? {
    guard let line = rest else { return try source.next() }
    rest = nil
    return line
  }

  private static func end(of line: LineSource.Line, from start: Int) -> LineSource.Line {
    LineSource.Line(number: line.number, bytes: line.bytes, start: start)
  }

  /// Reads a value that begins on this line and ends on it or on a later one.
  private mutating func collect(
    _ first: LineSource.Line, from start: Int, _ source: inout LineSource
  ) throws(ToolError) -> RequestReader.Item {
    var scanner = ValueScanner()
    var text: [UInt8] = []
    var line = first
    var position = start
    var later: [LineSource.Line] = []
    while true {
      while position < line.bytes.count {
        let progress = scanner.take(line.bytes[position])
        position += 1
        switch progress {
        case .unfinished: continue
        case .finished:
          text += line.bytes[(line.number == first.number ? start : 0)..<position]
          rest = Self.end(of: line, from: position)
          return item(first.number, text)
        case .invalid:
          text += line.bytes[(line.number == first.number ? start : 0)...]
          try skip(later, indentation: start - first.start, &source)
          return item(first.number, text)
        }
      }
      text += line.bytes[(line.number == first.number ? start : 0)...]
      text.append(0x0a)
      // A JSON string cannot contain a line break. The parser reports the error.
      guard scanner.take(0x0a) != .invalid, text.count <= 2 * RequestReader.maximumSize, let next = try source.next()
      else {
        try skip(later, indentation: start - first.start, &source)
        return item(first.number, text)
      }
      later.append(next)
      line = next
      position = 0
    }
  }

  /// Skips the rest of an invalid value of several lines, up to the next array or object that is not indented
  /// further. That may be among the lines that were read: a value that is cut after a colon takes the next one as its part.
  private func skip(_ read: [LineSource.Line], indentation: Int, _ source: inout LineSource) throws(ToolError) {
    guard !read.isEmpty else { return }
    source.putBack(read)
    while let line = try source.next() {
      if let place = line.indentation, place <= indentation, line.beginsJSON { return source.putBack([line]) }
    }
  }

  private func item(_ number: Int, _ text: [UInt8]) -> RequestReader.Item {
    do {
      return RequestReader.Item(line: number, content: .success(try JSON(parsingExactly: text)))
    } catch {
      return RequestReader.Item(line: number, content: .failure(FormError(Self.cause(error, text))))
    }
  }

  /// Describes an error in terms of the text that the user wrote.
  private static func cause(_ error: JSONError, _ text: [UInt8]) -> String {
    if let found = TextDecoder.invalidByte(in: text) {
      return
        "the byte 0x\(String(found.byte, radix: 16)) is not UTF-8: the text is in another encoding (\(InputEncoding.advice()))"
    }
    let place = text.dropFirst(error.offset).prefix(3)
    if place.starts(with: [0xe2, 0x80]), let last = place.last, 0x98...0x9f ~= last {
      return "\(error): found a typographic quotation mark instead of a plain one"
    }
    return "\(error)"
  }
}
