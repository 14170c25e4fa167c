/// The part of a file that the field `Range` asks for (RFC 9110 §14).
package enum ByteRange: Equatable {
  case whole
  case part(Range<UInt64>)
  case outside

  /// A field that cannot be read, or that names several parts, counts as none.
  package init(_ field: String?, byteCount size: UInt64) {
    self = .whole
    guard let field, field.lowercased().hasPrefix("bytes=") else { return }
    let ends = field.utf8.dropFirst(6).split(separator: UInt8(ascii: "-"), omittingEmptySubsequences: false)
    guard ends.count == 2, ends.joined().allSatisfy({ 0x30...0x39 ~= $0 }) else { return }
    let numbers = ends.map { $0.isEmpty ? nil : UInt64(String(decoding: $0, as: UTF8.self)) ?? .max }
    switch (numbers[0], numbers[1]) {
    case (nil, let count?): self = count == 0 ? .outside : size == 0 ? .whole : .part(size - min(size, count)..<size)
    case (let first?, let last) where first <= last ?? .max:
      self = first >= size ? .outside : .part(first..<min(last ?? .max, size - 1) + 1)
    default: break
    }
  }
}
