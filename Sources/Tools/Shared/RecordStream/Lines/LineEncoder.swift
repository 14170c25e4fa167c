package import ByteCoding
import HypercoreCrypto
import JSON

/// Writes records as lines of JSON. The most frequent types, nodes and blocks, are written without a JSON tree.
package struct LineEncoder {
  private let keys = KeyTexts()
  private var scratch: [UInt8] = []

  package init() {}

  package mutating func append(_ record: StreamRecord, to output: inout OutputBuffer) {
    switch record {
    case .node(let node): append(node, node.extra, to: &output)
    case .block(let block): append(block, block.extra, to: &output)
    case .append(let append) where append.view.utf8.allSatisfy(Self.isPlain):
      self.append(append, append.extra, to: &output)
    default:
      scratch.removeAll(keepingCapacity: true)
      record.json.write(to: &scratch)
      scratch.append(0x0a)
      output.append(scratch)
    }
  }

  /// Whether JSON allows this byte in a string without an escape.
  private static func isPlain(_ byte: UInt8) -> Bool { byte >= 0x20 && byte != 0x22 && byte != 0x5c }

  private mutating func append(_ line: some DirectLine, _ extra: JSONObject, to output: inout OutputBuffer) {
    var size = LineSize()
    line.write(to: &size)
    scratch.removeAll(keepingCapacity: true)
    if !extra.isEmpty {
      // `{…}` becomes `,…}` and replaces the end of the line.
      JSON.object(extra).write(to: &scratch)
      scratch[0] = UInt8(ascii: ",")
      scratch.append(0x0a)
    }
    // The end of the line, `}` and a line feed, is never longer than the text that replaces it.
    let end = extra.isEmpty ? size.count : size.count - 2
    output.append(byteCount: end + scratch.count) { target in
      let base = target.baseAddress.unsafelyUnwrapped
      var writer = LineWriter(base, keys)
      line.write(to: &writer)
      precondition(writer.count == size.count, "a line has the size that was measured")
      scratch.withUnsafeBytes { rest in
        if let start = rest.baseAddress { (base + end).copyMemory(from: start, byteCount: rest.count) }
      }
    }
  }
}

/// A record that can write its line without a JSON tree.
protocol DirectLine {
  func write(to sink: inout some LineSink)
}

/// Receives the pieces of a line, to measure or to write them.
protocol LineSink {
  mutating func literal(_ text: StaticString)
  mutating func text(_ text: String)
  mutating func number(_ value: UInt64)
  mutating func key(_ key: Fixed32)
  mutating func hex(_ bytes: [UInt8])
}

struct LineSize: LineSink {
  var count = 0

  mutating func literal(_ text: StaticString) { count += text.utf8CodeUnitCount }
  mutating func text(_ text: String) { count += text.utf8.count }
  mutating func key(_ key: Fixed32) { count += KeyTexts.textLength }
  mutating func hex(_ bytes: [UInt8]) { count += 2 * bytes.count }

  mutating func number(_ value: UInt64) {
    count += 1
    var rest = value / 10
    while rest > 0 {
      count += 1
      rest /= 10
    }
  }
}

struct LineWriter: LineSink {
  private let base: UnsafeMutableRawPointer
  private let keys: KeyTexts
  private(set) var count = 0

  init(_ base: UnsafeMutableRawPointer, _ keys: KeyTexts) {
    self.base = base
    self.keys = keys
  }

  mutating func literal(_ text: StaticString) {
    (base + count).copyMemory(from: text.utf8Start, byteCount: text.utf8CodeUnitCount)
    count += text.utf8CodeUnitCount
  }

  mutating func text(_ text: String) {
    for byte in text.utf8 {
      base.storeBytes(of: byte, toByteOffset: count, as: UInt8.self)
      count += 1
    }
  }

  mutating func number(_ value: UInt64) {
    var size = LineSize()
    size.number(value)
    var rest = value
    for i in (0..<size.count).reversed() {
      base.storeBytes(of: UInt8(truncatingIfNeeded: 48 + rest % 10), toByteOffset: count + i, as: UInt8.self)
      rest /= 10
    }
    count += size.count
  }

  mutating func key(_ key: Fixed32) {
    keys.write(key, to: base + count)
    count += KeyTexts.textLength
  }

  mutating func hex(_ bytes: [UInt8]) {
    Hex.encode(bytes, to: base + count)
    count += 2 * bytes.count
  }
}

extension StreamNode: DirectLine {
  func write(to sink: inout some LineSink) {
    sink.literal("{\"type\":\"node\",\"core\":\"")
    sink.key(core)
    sink.literal("\",\"seq\":")
    sink.number(seq)
    sink.literal(",\"fork\":")
    sink.number(fork)
    if let index {
      sink.literal(",\"index\":")
      sink.number(index)
    }
    if let indexed { sink.literal(indexed ? ",\"indexed\":true" : ",\"indexed\":false") }
    sink.literal(",\"heads\":[")
    for (i, head) in heads.enumerated() {
      sink.literal(i == 0 ? "{\"core\":\"" : ",{\"core\":\"")
      sink.key(head.key)
      sink.literal("\",\"length\":")
      sink.number(head.length)
      sink.literal("}")
    }
    sink.literal("],\"batch\":")
    sink.number(batch)
    if let value {
      sink.literal(",\"value\":\"")
      sink.hex(value)
      sink.literal("\"")
    } else {
      sink.literal(",\"value\":null")
    }
    if optimistic { sink.literal(",\"optimistic\":true") }
    sink.literal(",\"block\":\"")
    sink.hex(block)
    sink.literal("\"}\n")
  }
}

extension StreamBlock: DirectLine {
  func write(to sink: inout some LineSink) {
    sink.literal("{\"type\":\"block\",\"core\":\"")
    sink.key(core)
    sink.literal("\",\"seq\":")
    sink.number(seq)
    sink.literal(",\"fork\":")
    sink.number(fork)
    sink.literal(",\"value\":\"")
    sink.hex(value)
    sink.literal("\"}\n")
  }
}

extension StreamAppend: DirectLine {
  func write(to sink: inout some LineSink) {
    sink.literal("{\"type\":\"append\",\"view\":\"")
    sink.text(view)
    sink.literal("\",\"seq\":")
    sink.number(seq)
    sink.literal(",\"value\":\"")
    sink.hex(value)
    sink.literal("\"}\n")
  }
}
