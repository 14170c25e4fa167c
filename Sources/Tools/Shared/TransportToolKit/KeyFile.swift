import ByteCoding
import Glibc
package import HypercoreCrypto
package import ToolKit
import Transport

/// The identity files of the tools, in the format of `KeyPair(identityFile:)`.
package enum KeyFile {
  /// Reads the key pair from a file.
  ///
  /// - Throws: ``ToolError``: local I/O when the file cannot be read, refused when other users can read or change it,
  ///   usage when it does not hold a secret key.
  package static func read(_ path: String) throws(ToolError) -> KeyPair {
    guard let pair = try find(path) else { throw .system("cannot open \(path)", ENOENT) }
    return pair
  }

  /// Reads the key pair from a file, or creates the file when it is missing.
  ///
  /// - Throws: the errors of ``read(_:)`` and ``create(_:)``.
  package static func load(_ path: String) throws(ToolError) -> KeyPair {
    if let pair = try find(path) { return pair }
    return try create(path)
  }

  /// Creates a file with a new key pair; never replaces a file.
  ///
  /// - Throws: ``ToolError``: refused when the file exists, local I/O when it cannot be written.
  package static func create(_ path: String) throws(ToolError) -> KeyPair {
    var generator = SystemRandomNumberGenerator()
    let pair = KeyPair(using: &generator)
    let file = try AtomicFile(path, mode: 0o600, replacing: false)
    try file.output.line(Hex.encode(pair.secretKey))
    try file.commit()
    return pair
  }

  /// The key pair in a file; nil when the file does not exist.
  private static func find(_ path: String) throws(ToolError) -> KeyPair? {
    do { return try KeyPair.read(identityFile: path) } catch {
      switch error.reason {
      case .cannotOpen(ENOENT): return nil
      case .cannotOpen(let code): throw .system("cannot open \(path)", code)
      case .cannotRead(let code): throw .system("cannot read \(path)", code)
      case .exposed: throw ToolError(.refused, error.problem, hints: [error.hint].compactMap(\.self))
      case .notAFile, .noKey: throw ToolError(.usage, error.problem, hints: [error.hint].compactMap(\.self))
      }
    }
  }
}
