public import ByteCoding
import HypercoreCrypto

/// A file with the encryption key of a base: 64 hex digits, 52 characters of z-base-32, or 32 raw bytes. Text is UTF-8,
/// and may have a byte order mark and any line ending.
public enum EncryptionKeyFile {
  /// Reads the key from a file.
  ///
  /// - Throws: ``ToolError``: local I/O when the file cannot be read, usage when it does not hold a key.
  public static func read(_ path: String) throws(ToolError) -> Fixed32 {
    var reader = try RecordReader(path: path, framing: .whole, limit: 4096)
    let bytes = try reader.next() ?? []
    if let key = Fixed32(bytes) { return key }
    var text: [UInt8] = []
    var decoder = TextDecoder()
    guard (try? decoder.decode(bytes[...], isLast: true, to: &text)) != nil,
      let key = try? KeyIdentifier.decode(String(String(decoding: text, as: UTF8.self).trimmed))
    else {
      let conversion = "if the file is text in UTF-16, convert it: iconv -f utf-16 -t utf-8 \(path)"
      throw ToolError(
        .usage, "\(path) holds no encryption key",
        hints: ["a key is 64 hex digits, 52 characters of z-base-32, or 32 bytes"]
          + (bytes.contains(0) ? [conversion] : []))
    }
    return key
  }
}
