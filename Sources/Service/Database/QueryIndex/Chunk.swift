import Glibc

/// A key of the bee, with all that a list needs of it.
struct Row {
  var key: ArraySlice<UInt8>
  /// As in the bee: for the key of an index, the key of its record.
  var value: ArraySlice<UInt8> = []
  /// For the key of a record: the record as JSON, as it is searched, and the ``AbbreviatedKey`` of each field.
  var json: ArraySlice<UInt8> = []
  var text: ArraySlice<UInt8> = []
  var abbreviations: ArraySlice<UInt8> = []
  /// What the record counts towards the size of a page; 0 for a key that was deleted.
  var size = 0

  var isDeleted: Bool { size == 0 }
  var byteCount: Int { key.count + value.count + json.count + text.count + abbreviations.count }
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
    var (numbers, data, text) = ([UInt32](), [UInt8](), [UInt8]())
    var abbreviations = [UInt8]()
    let width = rows.map(\.abbreviations.count).max() ?? 0
    for row in rows {
      abbreviations += row.abbreviations
      abbreviations += repeatElement(0xff, count: width - row.abbreviations.count)
      for part in [row.key, row.value, row.json] {
        data += part
        numbers.append(UInt32(data.count))
      }
      text += row.text
      numbers += [UInt32(text.count), UInt32(clamping: row.size)]
    }
    bytes = numbers.withUnsafeBytes { Array($0) } + data + abbreviations + text
    (count, textStart) = (rows.count, bytes.count - text.count)
    abbreviationStart = textStart - abbreviations.count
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

  func text(_ row: Int) -> ArraySlice<UInt8> { bytes[textStart + number(row - 1, 3)..<textStart + number(row, 3)] }

  func abbreviations(_ row: Int) -> ArraySlice<UInt8> {
    let width = abbreviationCount / count
    return bytes[abbreviationStart + row * width..<abbreviationStart + (row + 1) * width]
  }

  subscript(row: Int) -> Row {
    let (value, json, end) = (dataStart + number(row, 0), dataStart + number(row, 1), dataStart + number(row, 2))
    return Row(
      key: key(row), value: bytes[value..<json], json: bytes[json..<end], text: text(row),
      abbreviations: json < end ? abbreviations(row) : [], size: number(row, 4))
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
