internal import ByteCoding
internal import Glibc
public import HypercoreCrypto

extension KeyPair {
  /// Reads the file that `rpc-call --make-identity` writes.
  ///
  /// The file has the 64 bytes of an Ed25519 secret key, raw or as 128 hex digits and a line feed. A user who can read the
  /// file can sign as its owner, so a file to which other users have access is refused.
  public init(identityFile path: String) throws {
    self = try Self.read(identityFile: path)
  }

  package static func read(identityFile path: String) throws(IdentityFileError) -> KeyPair {
    // Without O_NONBLOCK, opening a FIFO would wait for a writer.
    let descriptor = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
    if descriptor < 0 { throw IdentityFileError(path: path, reason: .cannotOpen(errno)) }
    defer { close(descriptor) }
    var status = stat()
    if fstat(descriptor, &status) != 0 { throw IdentityFileError(path: path, reason: .cannotRead(errno)) }
    guard status.st_mode & S_IFMT == S_IFREG else { throw IdentityFileError(path: path, reason: .notAFile) }
    guard SecretFile.exposure(status) == 0 else { throw IdentityFileError(path: path, reason: .exposed) }
    var bytes = [UInt8](repeating: 0, count: 256)
    let count = Glibc.read(descriptor, &bytes, bytes.count)
    if count < 0 { throw IdentityFileError(path: path, reason: .cannotRead(errno)) }
    bytes.removeLast(bytes.count - count)
    var text = bytes[...]
    while let last = text.last, last <= 32 { text = text.dropLast() }
    let key = bytes.count == 64 ? bytes : Hex.decode(String(decoding: text, as: UTF8.self)) ?? []
    guard let pair = KeyPair(secretKey: key) else { throw IdentityFileError(path: path, reason: .noKey) }
    return pair
  }
}
