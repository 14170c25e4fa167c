/// Consecutive rows of a run: the unit that is read from the disk.
///
/// A chunk starts with five 32-bit numbers for each row: the ends of its key, value, JSON and text, and its size. The
/// keys, values and JSON follow, then the abbreviated keys, and last the texts. A filter or a search reads only its own
/// section.
struct Chunk {
  private static let numberCount = 5

  let bytes: [UInt8]
  let count: Int
  private let abbreviationStart: Int
  private let textStart: Int
  private var dataStart: Int { 4 * Self.numberCount * count }

  var abbreviationCount: Int { textStart - abbreviationStart }
  var allAbbreviations: ArraySlice<UInt8> { bytes[abbreviationStart..<textStart] }
  var textCount: Int { bytes.count - textStart }

  init(_ rows: [Row]) {
    var (dataCount, textCount, width) = (0, 0, 0)
    for row in rows {
      dataCount += row.jsonEnd - row.keyStart
      textCount += row.textRange.count
      width = max(width, row.abbreviationRange.count)
    }
    let dataStart = 4 * Self.numberCount * rows.count
    let (abbreviationStart, textStart) = (dataStart + dataCount, dataStart + dataCount + width * rows.count)
    var bytes = [UInt8](repeating: 0xff, count: textStart + textCount)
    bytes.withUnsafeMutableBufferPointer { buffer in
      var (number, data, text) = (0, dataStart, textStart)
      func put(_ value: Int) {
        UnsafeMutableRawBufferPointer(buffer).storeBytes(
          of: UInt32(clamping: value), toByteOffset: number, as: UInt32.self)
        number += 4
      }
      for (index, row) in rows.enumerated() {
        let shift = data - dataStart - row.keyStart
        var abbreviation = abbreviationStart + index * width
        row.bytes.copy(row.keyStart..<row.jsonEnd, to: buffer, at: &data)
        row.bytes.copy(row.abbreviationRange, to: buffer, at: &abbreviation)
        row.bytes.copy(row.textRange, to: buffer, at: &text)
        put(row.valueStart + shift)
        put(row.jsonStart + shift)
        put(row.jsonEnd + shift)
        put(text - textStart)
        put(row.size)
      }
    }
    (self.bytes, count, self.abbreviationStart, self.textStart) = (bytes, rows.count, abbreviationStart, textStart)
  }

  /// Fails if an offset is out of bounds: the file may have changed since it was verified.
  init?(_ bytes: [UInt8], count: Int, abbreviationCount: Int, textCount: Int) {
    (self.bytes, self.count, textStart) = (bytes, count, bytes.count - textCount)
    abbreviationStart = textStart - abbreviationCount
    guard count > 0, dataStart <= abbreviationStart else { return nil }
    var (data, text) = (0, 0)
    for row in 0..<count {
      guard data <= number(row, 0), number(row, 0) <= number(row, 1), number(row, 1) <= number(row, 2),
        text <= number(row, 3)
      else { return nil }
      (data, text) = (number(row, 2), number(row, 3))
    }
    guard dataStart + data == abbreviationStart, text == textCount else { return nil }
  }

  /// One of the five numbers of a row; 0 for the row before the first.
  @inline(__always)
  private func number(_ row: Int, _ column: Int) -> Int {
    guard row >= 0 else { return 0 }
    return bytes.withUnsafeBytes {
      Int($0.loadUnaligned(fromByteOffset: 4 * (Self.numberCount * row + column), as: UInt32.self))
    }
  }

  func key(_ row: Int) -> ArraySlice<UInt8> { bytes[dataStart + number(row - 1, 2)..<dataStart + number(row, 0)] }

  /// The first row with this key or a later one; with `isAfter`, only a later one.
  func place(of key: ArraySlice<UInt8>, isAfter: Bool = false) -> Int {
    bytes.withUnsafeBytes { bytes in
      key.withUnsafeBytes { key in
        (0..<count).firstPlace { row in
          let found = bytes[dataStart + number(row - 1, 2)..<dataStart + number(row, 0)]
          return compare(UnsafeRawBufferPointer(rebasing: found), key) >= (isAfter ? 1 : 0)
        }
      }
    }
  }

  func text(_ row: Int) -> ArraySlice<UInt8> { bytes[textRange(row)] }
  func abbreviations(_ row: Int) -> ArraySlice<UInt8> { bytes[abbreviationRange(row)] }

  private func textRange(_ row: Int) -> Range<Int> { textStart + number(row - 1, 3)..<textStart + number(row, 3) }

  private func abbreviationRange(_ row: Int) -> Range<Int> {
    let width = abbreviationCount / count
    return abbreviationStart + row * width..<abbreviationStart + (row + 1) * width
  }

  subscript(row: Int) -> Row {
    let (value, json, end) = (dataStart + number(row, 0), dataStart + number(row, 1), dataStart + number(row, 2))
    return Row(
      bytes: bytes, keyStart: dataStart + number(row - 1, 2), valueStart: value, jsonStart: json, jsonEnd: end,
      textRange: textRange(row), abbreviationRange: json < end ? abbreviationRange(row) : 0..<0, size: number(row, 4))
  }
}

extension Range<Int> {
  /// Binary search for the first element that satisfies a predicate, which all later elements must satisfy, too.
  func firstPlace(where holds: (Int) -> Bool) -> Int {
    var (low, high) = (lowerBound, upperBound)
    while low < high {
      let middle = (low + high) / 2
      if holds(middle) { high = middle } else { low = middle + 1 }
    }
    return low
  }
}
