import ByteCoding
import CDigest
import Definitions
package import HubProtocol
import HypercoreCrypto

/// Compares the bytes of a small file with the id that git has given them. Those of others have a SHA-256.
///
/// Git's id is a SHA-1 or a SHA-256. Its length does not tell which, since a list that 0.5.0 has stored
/// has only 40 digits of each id.
package struct ContentCheck {
  private let file: FileList.File
  private var sha1 = SHA1_CTX()
  private let sha256 = SHA256()

  package init(_ file: FileList.File) {
    self.file = file
    SHA1Init(&sha1)
    Array("blob \(file.byteCount)\0".utf8).withUnsafeBytes { update($0) }
  }

  package mutating func update(_ bytes: UnsafeRawBufferPointer) {
    guard file.hash == nil, !bytes.isEmpty else { return }
    SHA1Update(&sha1, bytes.baseAddress?.assumingMemoryBound(to: UInt8.self), bytes.count)
    sha256.update(bytes)
  }

  package mutating func finish() throws {
    guard file.hash == nil, let id = file.gitID else { return }
    var digest = [UInt8](repeating: 0, count: 20)
    SHA1Final(&digest, &sha1)
    guard digest == id.bytes || sha256.finalize().bytes.starts(with: id.bytes) else { throw Self.mismatch(file) }
  }

  package static func mismatch(_ file: FileList.File) -> UpstreamFailure {
    .wrong(
      "sent a file \(file.path) that does not match the size or hash in its list of files; the download was discarded")
  }

  /// Why the bytes of a file cannot be verified. Such a file is listed, but never fetched.
  package static func obstacle(toChecking file: FileList.File) -> UpstreamFailure? {
    guard case .xet = file.content else { return nil }
    return .unsupported(
      "cannot mirror \(file.path): the upstream stores this file in the Xet V2 format "
        + "(storageVersion 2), which provides no SHA-256 to verify the download")
  }
}
