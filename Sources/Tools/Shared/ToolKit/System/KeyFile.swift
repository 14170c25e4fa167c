import ByteCoding
import Glibc
public import HypercoreCrypto

/// A file with the 64 bytes of an Ed25519 secret key, raw or as 128 hex digits and a line feed. A user who can read the
/// file can sign as its owner, so no other user may have access.
public enum KeyFile {
  /// Reads the key pair from a file.
  ///
  /// - Throws: ``ToolError``: local I/O when the file cannot be read, refused when other users can read or change it,
  ///   usage when it does not hold a secret key.
  public static func read(_ path: String) throws(ToolError) -> KeyPair {
    guard let pair = try find(path) else { throw .system("cannot open \(path)", ENOENT) }
    return pair
  }

  /// Reads the key pair from a file, or creates the file when it is missing.
  ///
  /// - Throws: the errors of ``read(_:)`` and ``create(_:)``.
  public static func load(_ path: String) throws(ToolError) -> KeyPair {
    if let pair = try find(path) { return pair }
    return try create(path)
  }

  /// Creates a file with a new key pair; never replaces a file.
  ///
  /// - Throws: ``ToolError``: refused when the file exists, local I/O when it cannot be written.
  public static func create(_ path: String) throws(ToolError) -> KeyPair {
    var generator = SystemRandomNumberGenerator()
    let pair = KeyPair(using: &generator)
    let file = try AtomicFile(path, mode: 0o600, replacing: false)
    try file.output.line(Hex.encode(pair.secretKey))
    try file.commit()
    return pair
  }

  /// The key pair in a file; nil when the file does not exist.
  private static func find(_ path: String) throws(ToolError) -> KeyPair? {
    // Without O_NONBLOCK, opening a FIFO would wait for a writer.
    let descriptor = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
    if descriptor < 0, errno == ENOENT { return nil }
    if descriptor < 0 { throw .system("cannot open \(path)", errno) }
    defer { close(descriptor) }
    var status = stat()
    if fstat(descriptor, &status) != 0 { throw .system("cannot read \(path)", errno) }
    guard status.st_mode & S_IFMT == S_IFREG else { throw ToolError(.usage, "\(path) is not a file") }
    guard SecretFile.exposure(status) == 0 else {
      throw ToolError(
        .refused, "other users can read or change the secret key in \(path)",
        hint: "chmod 600 \(path), and make a new key if another user may have read it")
    }
    var bytes = [UInt8](repeating: 0, count: 256)
    let count = Glibc.read(descriptor, &bytes, bytes.count)
    if count < 0 { throw .system("cannot read \(path)", errno) }
    bytes.removeLast(bytes.count - count)
    var text = bytes[...]
    while let last = text.last, last <= 32 { text = text.dropLast() }
    let key = bytes.count == 64 ? bytes : Hex.decode(String(decoding: text, as: UTF8.self)) ?? []
    guard let pair = KeyPair(secretKey: key) else {
      throw ToolError(
        .usage, "\(path) holds no secret key",
        hint: "a secret key is 128 hex digits or 64 bytes, and its second half must be the matching public key")
    }
    return pair
  }
}
