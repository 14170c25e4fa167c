internal import Glibc

/// Why a file gives no identity.
package struct IdentityFileError: Error, CustomStringConvertible {
  package enum Reason: Equatable {
    case cannotOpen(Int32)
    case cannotRead(Int32)
    case notAFile, exposed, noKey
  }

  package let path: String
  package let reason: Reason

  package var problem: String {
    switch reason {
    case .cannotOpen(let code): "cannot open \(path): \(String(cString: strerror(code)))"
    case .cannotRead(let code): "cannot read \(path): \(String(cString: strerror(code)))"
    case .notAFile: "\(path) is not a file"
    case .exposed: "other users can read or change the secret key in \(path)"
    case .noKey: "\(path) holds no secret key"
    }
  }

  package var hint: String? {
    switch reason {
    case .cannotOpen, .cannotRead, .notAFile: nil
    case .exposed: "chmod 600 \(path), and make a new key if another user may have read it"
    case .noKey: "a secret key is 128 hex digits or 64 bytes, and its second half must be the matching public key"
    }
  }

  package var description: String { problem + (hint.map { "; \($0)" } ?? "") }
}
