import Glibc

/// Converts a text to UTF-8 with `iconv(3)`, piece by piece. A piece may end within a character.
final class CharacterConverter {
  private let handle: iconv_t
  /// The beginning of a character whose other bytes are in the next piece.
  private var unfinished: [UInt8] = []
  private var converted = [CChar](repeating: 0, count: 1 << 16)

  /// Nil if iconv does not know the encoding, or cannot load its table.
  init?(from encoding: InputEncoding) {
    guard let handle = iconv_open("UTF-8", encoding.name), Int(bitPattern: handle) != -1 else { return nil }
    self.handle = handle
  }

  deinit { iconv_close(handle) }

  /// Appends the characters of a piece to `output`. After a fault, `output` ends where the fault begins.
  func convert(_ piece: ArraySlice<UInt8>, isLast: Bool, into output: inout [UInt8]) throws(TextFault) {
    var input = unfinished + piece
    var left = input.count
    let code = input.withUnsafeMutableBytes { bytes in
      var next = bytes.baseAddress?.assumingMemoryBound(to: CChar.self)
      return left == 0 ? 0 : call(&next, &left, into: &output)
    }
    unfinished = input.suffix(left)
    guard code == 0 || code == EINVAL else { throw .invalidByte(unfinished.first ?? input[input.count - 1]) }
    guard isLast else { return }
    guard unfinished.isEmpty else { throw .cutOff }
    // Some encodings, such as Windows-1258, hold a letter back until they know that no accent follows.
    _ = call(nil, nil, into: &output)
  }

  /// Calls iconv until it has no more output, and returns its error number, or 0.
  private func call(
    _ input: UnsafeMutablePointer<UnsafeMutablePointer<CChar>?>?, _ left: UnsafeMutablePointer<Int>?,
    into output: inout [UInt8]
  ) -> Int32 {
    converted.withUnsafeMutableBufferPointer { buffer in
      while true {
        var (next, room) = (buffer.baseAddress, buffer.count)
        let code = iconv(handle, input, left, &next, &room) == -1 ? errno : 0
        output.append(contentsOf: UnsafeRawBufferPointer(start: buffer.baseAddress, count: buffer.count - room))
        if code != E2BIG { return code }
      }
    }
  }
}
