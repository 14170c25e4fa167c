import Glibc
import Synchronization

/// The two files from which a server takes its ``TLSIdentity``, at its start and whenever their contents change.
///
/// The files are opened by their paths and compared by their contents. Times and inodes would miss renewals that swap a
/// symbolic link or a mounted folder.
package final class CertificateFiles: Sendable {
  package enum Failure: Error, Equatable, CustomStringConvertible {
    case noLibrary
    case unreadable(path: String, code: Int32)
    /// With the cause, which names the file.
    case unusable(String)

    package var description: String {
      switch self {
      case .noLibrary: "HTTPS needs the library libssl.so.3, which is not installed"
      case .unreadable(let path, let code): "cannot read \(path): \(String(cString: strerror(code)))"
      case .unusable(let text): text
      }
    }
  }

  /// What ``reload(at:)`` has found.
  package enum Change {
    case renewed
    case refused(Failure)
  }

  private struct Contents: Equatable {
    let chain: [UInt8]
    let key: [UInt8]
  }

  private struct State {
    var identity: TLSIdentity
    /// What the last look has found in the files, and the identity that it gives.
    var seen: Result<Contents, Failure>
    var offered: Result<TLSIdentity, Failure>
    /// Why the offered identity is not in use, and how many looks in a row have found such a reason.
    var failure: Failure?
    var failureCount = 0

    var reportedFailure: Failure? { failureCount >= CertificateFiles.patience ? failure : nil }
  }

  private static let maximumByteCount = 1 << 20
  /// A renewal replaces one file after the other, so a failure counts only when so many looks in a row have found one.
  private static let patience = 3

  package let certificatePath: String
  private let keyPath: String
  private let state: Mutex<State>

  package init(certificatePath: String, keyPath: String) throws(Failure) {
    (self.certificatePath, self.keyPath) = (certificatePath, keyPath)
    let contents = try Self.read(certificatePath, keyPath).get()
    let identity = try Self.identity(contents, certificatePath, keyPath)
    state = Mutex(State(identity: identity, seen: .success(contents), offered: .success(identity)))
  }

  /// The identity for new connections.
  package var identity: TLSIdentity { state.withLock { $0.identity } }

  /// Why the present files are not in use, if they are not.
  package var failure: Failure? { state.withLock { $0.reportedFailure } }

  /// Looks at the files, and uses them if they have changed and are usable. Call it regularly, from one thread that may wait.
  ///
  /// - Parameter now: in milliseconds since 1970.
  package func reload(at now: UInt64) -> Change? {
    let found = Self.read(certificatePath, keyPath)
    var next = state.withLock { $0 }
    if found != next.seen {
      next.seen = found
      next.offered = Result { () throws(Failure) in try Self.identity(found.get(), certificatePath, keyPath) }
    }
    let reported = next.reportedFailure
    defer { state.withLock { $0 = next } }
    do throws(Failure) {
      let offered = try next.offered.get()
      // A certificate that is not valid yet is offered again by each look, and so takes effect when its time comes.
      if next.identity.validity.contains(now), !offered.validity.contains(now) {
        let flaw = now < offered.validity.lowerBound ? "is not valid yet" : "has expired"
        throw .unusable("the certificate in \(certificatePath) \(flaw)")
      }
      (next.failure, next.failureCount) = (nil, 0)
      return exchange(&next.identity, with: offered) === offered ? nil : .renewed
    } catch {
      next.failure = error
      next.failureCount += 1
      return next.reportedFailure == reported ? nil : .refused(error)
    }
  }

  private static func identity(_ contents: Contents, _ chain: String, _ key: String) throws(Failure) -> TLSIdentity {
    guard let library = LibSSL.shared else { throw .noLibrary }
    do { return try TLSIdentity(chain: contents.chain, key: contents.key, library) } catch {
      let text =
        switch error {
        case .noCertificate: "\(chain) has no certificate in PEM format, which begins with -----BEGIN CERTIFICATE-----"
        case .brokenCertificate(let number): "certificate \(number) in \(chain) is incomplete or damaged"
        case .noKey: "\(key) contains no complete private key in PEM format"
        case .encryptedKey:
          "the private key in \(key) is protected by a password, but the server needs an unencrypted key"
        case .foreignKey: "the key in \(key) does not belong to the certificate in \(chain)"
        case .wrongOrder(let number):
          "the server's certificate must come first in \(chain), but it is certificate number \(number)"
        case .refused(let reason): "libssl rejects the certificate \(chain) with the key \(key): \(reason)"
        }
      throw .unusable(text)
    }
  }

  private static func read(_ chain: String, _ key: String) -> Result<Contents, Failure> {
    Result { () throws(Failure) in Contents(chain: try read(chain), key: try read(key)) }
  }

  private static func read(_ path: String) throws(Failure) -> [UInt8] {
    // Without the flag, opening a named pipe would wait for its writer.
    let file = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
    guard file >= 0 else { throw .unreadable(path: path, code: errno) }
    defer { close(file) }
    var status = stat()
    guard fstat(file, &status) == 0, status.st_mode & S_IFMT == S_IFREG else {
      throw .unusable(
        "\(path) must be a regular file, so that the server can read it again when the certificate is renewed")
    }
    guard status.st_size <= maximumByteCount else { throw .unusable("\(path) is larger than the limit of 1 MiB") }
    var bytes = [UInt8](repeating: 0, count: Int(status.st_size))
    let count = Glibc.read(file, &bytes, bytes.count)
    guard count >= 0 else { throw .unreadable(path: path, code: errno) }
    return Array(bytes[..<count])
  }
}
