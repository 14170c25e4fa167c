import Glibc

/// A key of the bee, with all that a list needs of it. Its parts share one buffer, which is its chunk's if it has one, so a
/// merge can pass rows on cheaply.
struct Row {
  let bytes: [UInt8]
  /// Where the key, the value and the JSON lie, one after the other.
  let (keyStart, valueStart, jsonStart, jsonEnd): (Int, Int, Int, Int)
  let (textRange, abbreviationRange): (Range<Int>, Range<Int>)
  /// What the record counts towards the size of a page; 0 for a key that was deleted.
  let size: Int

  var key: ArraySlice<UInt8> { bytes[keyStart..<valueStart] }
  /// As in the bee: for the key of an index, the key of its record.
  var value: ArraySlice<UInt8> { bytes[valueStart..<jsonStart] }
  /// For the key of a record: the record as JSON, as it is searched, and the ``AbbreviatedKey`` of each field.
  var json: ArraySlice<UInt8> { bytes[jsonStart..<jsonEnd] }
  var text: ArraySlice<UInt8> { bytes[textRange] }
  var abbreviations: ArraySlice<UInt8> { bytes[abbreviationRange] }

  var isDeleted: Bool { size == 0 }
  var byteCount: Int { jsonEnd - keyStart + textRange.count + abbreviationRange.count }
}

extension Row {
  init(
    key: [UInt8], value: [UInt8] = [], json: [UInt8] = [], text: [UInt8] = [], abbreviations: [UInt8] = [],
    size: Int = 0
  ) {
    (keyStart, valueStart, jsonStart) = (0, key.count, key.count + value.count)
    jsonEnd = jsonStart + json.count
    textRange = jsonEnd..<jsonEnd + text.count
    abbreviationRange = textRange.upperBound..<textRange.upperBound + abbreviations.count
    bytes = [UInt8](unsafeUninitializedCapacity: abbreviationRange.upperBound) { buffer, count in
      func add(_ part: [UInt8]) { part.copy(part.indices, to: buffer, at: &count) }
      add(key)
      add(value)
      add(json)
      add(text)
      add(abbreviations)
    }
    self.size = size
  }
}

extension [UInt8] {
  /// Copies some bytes into a buffer, and moves the position behind them.
  @inline(__always)
  func copy(_ range: Range<Int>, to buffer: UnsafeMutableBufferPointer<UInt8>, at position: inout Int) {
    guard !range.isEmpty else { return }
    precondition(range.upperBound <= count && position + range.count <= buffer.count)
    withUnsafeBytes { _ = memcpy(buffer.baseAddress! + position, $0.baseAddress! + range.lowerBound, range.count) }
    position += range.count
  }
}

/// Compares two keys in the order of the bee, with the result of `memcmp`.
@inline(__always)
func compare(_ a: ArraySlice<UInt8>, _ b: ArraySlice<UInt8>) -> Int {
  a.withUnsafeBytes { a in b.withUnsafeBytes { compare(a, $0) } }
}

@inline(__always)
func compare(_ a: UnsafeRawBufferPointer, _ b: UnsafeRawBufferPointer) -> Int {
  let count = min(a.count, b.count)
  let order = count == 0 ? 0 : memcmp(a.baseAddress!, b.baseAddress!, count)
  return order == 0 ? a.count - b.count : Int(order)
}

@inline(__always)
func compare(_ a: Row, _ b: Row) -> Int {
  a.bytes.withUnsafeBytes { first in
    b.bytes.withUnsafeBytes { second in
      compare(
        UnsafeRawBufferPointer(rebasing: first[a.keyStart..<a.valueStart]),
        UnsafeRawBufferPointer(rebasing: second[b.keyStart..<b.valueStart]))
    }
  }
}
