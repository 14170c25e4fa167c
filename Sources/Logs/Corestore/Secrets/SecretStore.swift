public import ByteCoding

/// Stores the secrets of a store apart from its data, so that a copy of the data alone does not allow writing.
public protocol SecretStore: AnyObject {
  /// The primary key, from which the key pairs of all named cores are derived. Nil when there is none yet.
  func primaryKey() throws -> Fixed32?
  /// Stores `key` unless there is already a primary key. Returns the one in force.
  func establishPrimaryKey(_ key: Fixed32) throws -> Fixed32
  /// The 64-byte secret key for a public key.
  func secretKey(for publicKey: Fixed32) throws -> [UInt8]?
  /// Stores a secret key.
  func setSecretKey(_ secretKey: [UInt8], for publicKey: Fixed32) throws
}

/// Secrets in memory.
public final class MemorySecrets: SecretStore {
  private var primary: Fixed32?
  private var secretKeys: [Fixed32: [UInt8]] = [:]

  /// Creates a store without secrets, or only with a primary key.
  public init(primaryKey: Fixed32? = nil) { primary = primaryKey }

  public func primaryKey() -> Fixed32? { primary }

  public func establishPrimaryKey(_ key: Fixed32) -> Fixed32 {
    let inForce = primary ?? key
    primary = inForce
    return inForce
  }

  public func secretKey(for publicKey: Fixed32) -> [UInt8]? { secretKeys[publicKey] }
  public func setSecretKey(_ secretKey: [UInt8], for publicKey: Fixed32) { secretKeys[publicKey] = secretKey }
}
