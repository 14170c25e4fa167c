import CompactEncoding
import Glibc
import HypercoreCrypto
import TestSupport
import Testing
import Transport

@Suite struct IdentityFileTests {
  private let folder = TemporaryDirectory()
  private let pair = KeyPair(seed: Fixed32([UInt8](repeating: 1, count: 32))!)

  private func file(_ bytes: [UInt8], mode: mode_t = 0o600) -> String {
    let path = folder.file("identity")
    let descriptor = open(path, O_WRONLY | O_CREAT | O_TRUNC, 0o600)
    #expect(write(descriptor, bytes, bytes.count) == bytes.count && fchmod(descriptor, mode) == 0)
    close(descriptor)
    return path
  }

  private func refusal(_ path: String) -> IdentityFileError.Reason? {
    #expect(throws: IdentityFileError.self) { try KeyPair(identityFile: path) }?.reason
  }

  @Test func hexAndRawKeysAreRead() throws {
    for bytes in [Array((Hex.encode(pair.secretKey) + "\n").utf8), pair.secretKey] {
      #expect(try KeyPair(identityFile: file(bytes)).publicKey == pair.publicKey)
    }
  }

  @Test func otherFilesAreRefused() {
    #expect(refusal(folder.file("missing")) == .cannotOpen(ENOENT))
    #expect(refusal(folder.file(".")) == .notAFile)
    #expect(refusal(file(pair.secretKey, mode: 0o604)) == .exposed)
    #expect(refusal(file(Array(Hex.encode(pair.publicKey.bytes).utf8))) == .noKey)
  }
}
