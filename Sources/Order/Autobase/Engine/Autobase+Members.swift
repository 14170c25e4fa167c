public import ByteCoding

extension Autobase {
  /// All current and former members with their keys, according to the system view.
  public func members() throws -> [(key: Fixed32, member: Member)] { try system.allMembers() }

  /// The record of a current or former member; nil for any other writer.
  ///
  /// - Throws: `LogError.blockNotAvailable` if the record is not stored yet, after a fast-forward.
  public func member(_ key: Fixed32) throws -> Member? { try system.get(key) }
}
