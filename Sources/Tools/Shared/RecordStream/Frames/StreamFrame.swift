package import ByteCoding
import JSON

/// The binary form of a record:
///
/// ```
/// frame = kind(1) ‖ u32le(size of the body) ‖ body
/// ```
///
/// No text begins with the first byte of a frame, so frames and lines can be mixed. Bodies are compact-encoded, with
/// the fields that each type's `encode(into:)` lists. The flags of a body say which optional fields are present; flag
/// 0x80 says that the last field is the JSON text of its other members. A record whose type has no kind of its own is a
/// frame of kind ``Kind/json``, so every record can be written as a frame.
package enum StreamFrame {
  /// The number of bytes before the body.
  package static let headerSize = 5
  /// The largest body, equal to the longest line.
  static let bodyLimit = StreamReader.lineLimit

  /// The first byte of a frame.
  enum Kind: UInt8, CaseIterable {
    /// The body is the record as JSON text.
    case json = 0x80
    case core = 0x81
    case block = 0x82
    case node = 0x83
    case view = 0x84
    case append = 0x85
    case truncate = 0x86
    case end = 0x87
  }

  /// Whether a frame begins with this byte: a UTF-8 continuation byte, with which no text begins.
  @inline(__always)
  static func isFirst(_ byte: UInt8) -> Bool { byte & 0xc0 == 0x80 }

  /// The size of the frame at the start of `bytes`, header included; nil when the header is incomplete.
  static func size(at bytes: UnsafeRawBufferPointer) -> Int? {
    guard bytes.count >= headerSize else { return nil }
    return headerSize + Int(UInt32(littleEndian: bytes.loadUnaligned(fromByteOffset: 1, as: UInt32.self)))
  }

  package static func append(_ record: StreamRecord, to output: inout OutputBuffer) {
    switch record {
    case .core(let body): append(.core, body, to: &output)
    case .block(let body): append(.block, body, to: &output)
    case .node(let body): append(.node, body, to: &output)
    case .view(let body): append(.view, body, to: &output)
    case .append(let body): append(.append, body, to: &output)
    case .truncate(let body): append(.truncate, body, to: &output)
    case .end(let body): append(.end, body, to: &output)
    case .other(let object):
      let text = JSON.object(object).utf8()
      output.append(byteCount: headerSize + text.count) { writer in
        writeHeader(.json, size: text.count, to: &writer)
        writer.raw(text)
      }
    }
  }

  private static func append(_ kind: Kind, _ body: some CompactEncodable, to output: inout OutputBuffer) {
    let count = Writer.count(body.encode)
    output.append(byteCount: headerSize + count) { writer in
      writeHeader(kind, size: count, to: &writer)
      body.encode(into: &writer)
    }
  }

  private static func writeHeader(_ kind: Kind, size: Int, to writer: inout Writer) {
    writer.uint8(kind.rawValue)
    writer.uint32(UInt32(size))
  }

  /// Decodes the record of a frame.
  ///
  /// - Parameters:
  ///   - first: the first byte of the frame, which is its kind.
  ///   - body: the body of the frame.
  package static func record(_ first: UInt8, _ body: RawSpan) throws(StreamError) -> StreamRecord {
    guard let kind = Kind(rawValue: first) else { throw .unknownFrame(first) }
    switch kind {
    case .json: return try StreamRecord(line: body.array)
    case .core: return .core(try decode(body))
    case .block: return .block(try decode(body))
    case .node: return .node(try decode(body))
    case .view: return .view(try decode(body))
    case .append: return .append(try decode(body))
    case .truncate: return .truncate(try decode(body))
    case .end: return .end(try decode(body))
    }
  }

  private static func decode<Body: CompactDecodable>(_ bytes: RawSpan) throws(StreamError) -> Body {
    var reader = Reader(bytes)
    do {
      let body = try Body(from: &reader)
      guard reader.remaining == 0 else {
        throw DecodingError.invalid("\(reader.remaining) bytes are left over after the record")
      }
      return body
    } catch { throw .frame("\(error)") }
  }
}
