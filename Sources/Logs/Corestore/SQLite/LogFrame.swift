/// The location of a page in a write-ahead log (sqlite.org/fileformat2.html, 4).
struct LogFrame {
  static let logHeaderSize = 32
  /// Number of bytes in a frame before its page.
  static let headerSize = 24

  let offset: Int64
  let size: Int
  var pageSize: Int { size - Self.headerSize }
  var pageOffset: Int64 { offset + Int64(Self.headerSize) }

  /// Checks the frames of a log in order.
  struct Reader {
    private let salts: [UInt8]
    private let isBigEndian: Bool
    let frameSize: Int
    private(set) var checksum: (UInt32, UInt32) = (0, 0)

    /// Nil when the bytes are not the header of a log.
    init?(header: [UInt8]) {
      let magic = Self.word(header, 0)
      guard header.count == logHeaderSize, magic & ~1 == 0x377f_0682 else { return nil }
      isBigEndian = magic & 1 == 1
      salts = Array(header[16..<24])
      frameSize = LogFrame.headerSize + Int(Self.word(header, 8))
      add(header[..<24])
      guard checksum == (Self.word(header, 24), Self.word(header, 28)) else { return nil }
    }

    /// The offset of a frame. The first one has number 1.
    func offset(_ number: UInt32) -> Int64 { Int64(logHeaderSize) + Int64(number - 1) * Int64(frameSize) }

    /// The number of the page in the next frame. Nil when the frame is not the one that was written there.
    mutating func page(_ frame: [UInt8]) -> UInt32? {
      guard frame[8..<16].elementsEqual(salts) else { return nil }
      add(frame[..<8])
      add(frame[headerSize...])
      return checksum == (Self.word(frame, 16), Self.word(frame, 20)) ? Self.word(frame, 0) : nil
    }

    private mutating func add(_ bytes: ArraySlice<UInt8>) {
      var (a, b) = checksum
      bytes.withUnsafeBytes { bytes in
        for offset in stride(from: 0, to: bytes.count, by: 8) {
          a = a &+ word(bytes, offset) &+ b
          b = b &+ word(bytes, offset + 4) &+ a
        }
      }
      checksum = (a, b)
    }

    private func word(_ bytes: UnsafeRawBufferPointer, _ offset: Int) -> UInt32 {
      let word = bytes.loadUnaligned(fromByteOffset: offset, as: UInt32.self)
      return isBigEndian ? UInt32(bigEndian: word) : UInt32(littleEndian: word)
    }

    private static func word(_ bytes: [UInt8], _ offset: Int) -> UInt32 {
      bytes.withUnsafeBytes { UInt32(bigEndian: $0.loadUnaligned(fromByteOffset: offset, as: UInt32.self)) }
    }
  }
}
