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

  /// What ``reload()`` has found.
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
    /// What the last look has found, and why that is not in use.
    var seen: Result<Contents, Failure>
    var failure: Failure?
    /// How many looks in a row have found a failure.
    var failureCount = 0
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
    state = Mutex(State(identity: try Self.identity(contents, certificatePath, keyPath), seen: .success(contents)))
  }

  /// The identity for new connections.
  package var identity: TLSIdentity { state.withLock { $0.identity } }

  /// Why the present files are not in use, if they are not.
  package var failure: Failure? { state.withLock { $0.failureCount >= Self.patience ? $0.failure : nil } }

  /// Looks at the files, and uses them if they have changed and are a pair. Call it regularly, from one thread that may wait.
  package func reload() -> Change? {
    let (found, reported) = (Self.read(certificatePath, keyPath), failure)
    if state.withLock({ exchange(&$0.seen, with: found) }) != found {
      do throws(Failure) {
        let identity = try Self.identity(found.get(), certificatePath, keyPath)
        state.withLock { ($0.identity, $0.failure, $0.failureCount) = (identity, nil, 0) }
        return .renewed
      } catch {
        state.withLock { $0.failure = error }
      }
    }
    state.withLock { if $0.failure != nil { $0.failureCount += 1 } }
    return failure.flatMap { $0 == reported ? nil : .refused($0) }
  }

  private static func identity(_ contents: Contents, _ chain: String, _ key: String) throws(Failure) -> TLSIdentity {
    guard let library = LibSSL.shared else { throw .noLibrary }
    do { return try TLSIdentity(chain: contents.chain, key: contents.key, library) } catch {
      let text =
        switch error {
        case .noCertificate: "\(chain) has no certificate in PEM format, which begins with -----BEGIN CERTIFICATE-----"
        case .brokenCertificate(let number): "certificate \(number) in \(chain) is incomplete or damaged"
        case .noKey: "\(key) has no whole private key in PEM format"
        case .encryptedKey: "the key in \(key) has a password, and a server needs a key without one"
        case .foreignKey: "the key in \(key) does not belong to the certificate in \(chain)"
        case .wrongOrder(let number): "the server's certificate must come first in \(chain), but is number \(number)"
        case .refused(let reason): "libssl refuses \(chain) with \(key): \(reason)"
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
      throw .unusable("\(path) is not a regular file, which the server could read again after a renewal")
    }
    guard status.st_size <= maximumByteCount else { throw .unusable("\(path) has more than 1 MiB") }
    var bytes = [UInt8](repeating: 0, count: Int(status.st_size))
    let count = Glibc.read(file, &bytes, bytes.count)
    guard count >= 0 else { throw .unreadable(path: path, code: errno) }
    return Array(bytes[..<count])
  }
}
