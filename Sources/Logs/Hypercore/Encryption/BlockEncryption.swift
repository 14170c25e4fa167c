/// Converts blocks to the form that is stored and hashed, and back.
///
/// Blocks are encrypted before they are hashed: tree, sizes and signatures cover `padding ‖ ciphertext`. There is no
/// authentication tag, because the tree authenticates the blocks (docs/reference/formats/hypercore.md §13).
public protocol BlockEncryption: Sendable {
  /// Number of bytes before the contents of every stored block.
  var padding: Int { get }
  /// Encrypts a block.
  ///
  /// - Parameters:
  ///   - index: the block's position in the log. Never encrypt two different blocks at one index and fork.
  ///   - fork: the fork of the log to which the block is appended.
  func encrypt(_ block: [UInt8], at index: UInt64, fork: UInt64) throws(EncryptionError) -> [UInt8]
  /// Decrypts a stored block.
  func decrypt(_ stored: [UInt8], at index: UInt64) throws(EncryptionError) -> [UInt8]
}

/// An error in encrypting or decrypting a block.
public enum EncryptionError: Error, Equatable, Sendable {
  /// A stored block is shorter than its padding.
  case tooShort(byteCount: Int)
  /// The first byte of a stored block names an unknown scheme.
  case unknownType(UInt8)
  /// The key that the block names is unknown.
  case missingKey(id: UInt32?)
}

extension EncryptionError: CustomStringConvertible {
  public var description: String {
    switch self {
    case .tooShort(let count): "An encrypted block must have at least 8 bytes, but this block has \(count)"
    case .unknownType: "Unrecognised encryption type"
    case .missingKey: "No encryption details were provided"
    }
  }
}
