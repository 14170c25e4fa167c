/// The release of the reference implementation whose `db.json` format to write.
public struct DatabaseDialect: Sendable, Hashable {
  /// The minor version of hyperdb 4. Later major versions write the same format as 4.22.
  public var release: Int

  /// Makes the dialect of release 4.`release`.
  public init(release: Int) { self.release = release }

  /// Release 4.22 and later.
  public static let current = DatabaseDialect(release: 22)
  /// Release 4.16, which has no versions and no deprecated indexes.
  public static let legacy = DatabaseDialect(release: 16)

  var hasDeprecated: Bool { release >= 17 }
  var hasVersions: Bool { release >= 20 }
}
