import ByteCoding
import Glibc
import HypercoreCrypto
import TestSupport

/// The caller of these tests. New databases are private, so each ``Server`` is told of the tester's key.
enum Tester {
  static let keyPair = KeyPair(seed: Blake2b.hash(Array("tester".utf8)))
  static let key = KeyIdentifier.encode(keyPair.publicKey)
  /// The options that let the tester write at a server. A grant would add to the logs.
  static let options = ["--allow-write", key]

  /// The path of the tester's identity file, which lasts as long as this process.
  static let identity: String = {
    let path = folder.file("identity")
    try? writeFile(path, Array((Hex.encode(keyPair.secretKey) + "\n").utf8))
    chmod(path, 0o600)
    atexit {
      unlink(Tester.identity)
      rmdir(Tester.folder.path)
    }
    return path
  }()

  private static let folder = TemporaryDirectory()
}
