public import ByteCoding

/// The rights of callers, which depend on the public key that a caller has proved.
public struct RegistryRights: Sendable {
  public enum Need: Int, Sendable {
    /// No right: every caller may read.
    case read
    case write
    /// The right to add and remove writers.
    case admin

    /// Whether a caller with this right may do what needs the other one.
    public func includes(_ other: Need) -> Bool { other.rawValue <= rawValue }
  }

  /// Which callers may write although ``RegistryRights`` does not list their keys.
  public enum Unnamed: Sendable {
    case none
    case all
  }

  /// Which callers may write although their keys are not listed.
  public var unnamedWriters: Unnamed
  /// The callers that may write. Administrators may write, too.
  public var writers: Set<Fixed32>
  /// The callers that may add and remove writers. When empty, no caller may.
  public var administrators: Set<Fixed32>

  /// The permissions from rights files, by the caller's key.
  package private(set) var grants: [Fixed32: Grant] = [:]

  public init(unnamedWriters: Unnamed, writers: Set<Fixed32> = [], administrators: Set<Fixed32> = []) {
    self.unnamedWriters = unnamedWriters
    self.writers = writers
    self.administrators = administrators
  }

  /// Whether `caller` has the right `need`.
  public func allow(_ caller: Fixed32, _ need: Need) -> Bool { grant(of: caller).right.includes(need) }

  /// A caller's permissions. ``unnamedWriters`` does not apply to a key that a rights file lists.
  package func grant(of caller: Fixed32) -> Grant {
    if administrators.contains(caller) { return Grant(.admin) }
    if writers.contains(caller), grants[caller]?.right != .admin { return Grant(.write) }
    return grants[caller] ?? Grant(unnamedWriters == .all ? .write : .read)
  }

  package mutating func add(_ grant: Grant, for key: Fixed32) {
    if grants[key]?.add(grant) == nil { grants[key] = grant }
  }

  /// Whether the operator has given the key any right.
  package func names(_ key: Fixed32) -> Bool {
    grants[key] != nil || writers.contains(key) || administrators.contains(key)
  }
}
