import CDigest
import Definitions
package import HubProtocol

/// Compares the bytes of a small file with the id that git has given them. Those of others have a SHA-256.
package struct ContentCheck {
  private let file: FileList.File
  private var state = SHA1_CTX()

  package init(_ file: FileList.File) {
    self.file = file
    SHA1Init(&state)
    Array("blob \(file.byteCount)\0".utf8).withUnsafeBytes { update($0) }
  }

  package mutating func update(_ bytes: UnsafeRawBufferPointer) {
    if file.hash == nil, !bytes.isEmpty {
      SHA1Update(&state, bytes.baseAddress?.assumingMemoryBound(to: UInt8.self), bytes.count)
    }
  }

  package mutating func finish() throws {
    guard case .small(let id) = file.content else { return }
    var digest = [UInt8](repeating: 0, count: 20)
    SHA1Final(&digest, &state)
    guard digest == id.bytes else { throw Self.mismatch(file) }
  }

  package static func mismatch(_ file: FileList.File) -> UpstreamFailure {
    .wrong("sends other bytes for \(file.path) than its list names; they are not kept")
  }
}
