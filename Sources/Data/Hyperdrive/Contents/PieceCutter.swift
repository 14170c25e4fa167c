/// Cuts content where its bytes say so: what is inserted into a file changes only the pieces around it.
///
/// The last 64 bytes are a polynomial over GF(2), the first byte highest, modulo one of degree 53. A piece ends after a
/// byte at which the low 20 bits of the remainder are zero, from 512 KiB on, and at 8 MiB at the latest.
///
/// Source: docs/reference/formats/hyperdrive.md §5.5.
public struct PieceCutter {
  static let minimum = 524_288
  static let maximum = 8_388_608
  private static let window = 64
  private static let polynomial: UInt64 = 0x3d_a335_8b4d_c173
  private static let degree: UInt64 = 53

  private var buffer: [UInt8] = []
  private var position = Self.minimum - Self.window
  private var remainder: UInt64 = 0

  /// Begins at the start of a file.
  public init() {}

  /// Returns the next piece; nil at the end.
  ///
  /// - Parameter next: returns the next bytes of the file; nil at its end.
  public mutating func piece(from next: () throws -> [UInt8]?) rethrows -> [UInt8]? {
    while true {
      if let end = findEnd() { return take(end) }
      guard let bytes = try next() else { return buffer.isEmpty ? nil : take(buffer.count) }
      buffer.append(contentsOf: bytes)
    }
  }

  private mutating func take(_ count: Int) -> [UInt8] {
    let piece = Array(buffer[..<count])
    buffer.removeFirst(count)
    (position, remainder) = (Self.minimum - Self.window, 0)
    return piece
  }

  private mutating func findEnd() -> Int? {
    let start = Self.minimum - Self.window
    while position < buffer.count {
      if position - start >= Self.window { remainder ^= Self.leaving[Int(buffer[position - Self.window])] }
      remainder = Self.append(buffer[position], to: remainder)
      position += 1
      if position == Self.maximum || (position >= Self.minimum && remainder & 0xf_ffff == 0) { return position }
    }
    return nil
  }

  private static func append(_ byte: UInt8, to remainder: UInt64) -> UInt64 {
    let shifted = remainder << 8 | UInt64(byte)
    return shifted ^ reducing[Int(shifted >> degree)]
  }

  /// For each value of the eight bits above the degree, what removes them without changing the remainder.
  private static let reducing: [UInt64] = (0..<256).map { bits in
    var value = UInt64(bits) << degree
    for bit in (0..<8).reversed() where value >> (degree + UInt64(bit)) & 1 == 1 { value ^= polynomial << UInt64(bit) }
    return value | UInt64(bits) << degree
  }

  /// What a byte adds to the remainder when 63 others follow it.
  private static let leaving: [UInt64] = (0..<256).map { byte in
    (1..<window).reduce(UInt64(byte)) { value, _ in append(0, to: value) }
  }
}
