public import ByteCoding

/// The state of a base, kept in the user data of the local log: the key of the system core and how much of it is
/// indexed.
///
/// ```
/// version uint (1 … 3) · key fixed32 · systemLength uint
/// · flags uint {1: indexersUpdated, 2: fastForwarding, 4: recoveries} [recoveries uint]
/// version 0: key fixed32 · systemLength uint · heads clock
/// ```
///
/// Source: docs/reference/formats/autobase.md §2.6. We write version 3.
public struct BootRecord: Sendable, Hashable {
  /// The version of a decoded record; 3 in a new one.
  public var version: UInt64
  /// The key of the system core.
  public var key: Fixed32
  /// The indexed length of the system core.
  public var systemLength: UInt64
  /// Whether the indexers changed, so that the tip must be applied again.
  public var indexersUpdated: Bool
  /// Whether the views have just been moved to a signed state from a peer.
  public var fastForwarding: Bool
  /// The number of repair attempts left; 3 in records of healthy bases.
  public var recoveries: UInt64
  /// The heads in a record of version 0.
  public var heads: [Checkout]?

  /// Creates a record of version 3.
  public init(
    key: Fixed32, systemLength: UInt64, indexersUpdated: Bool = false, fastForwarding: Bool = false,
    recoveries: UInt64 = BootRecord.healthyRecoveries
  ) {
    version = BootRecord.currentVersion
    self.key = key
    self.systemLength = systemLength
    self.indexersUpdated = indexersUpdated
    self.fastForwarding = fastForwarding
    self.recoveries = recoveries
  }

  /// The version that we write.
  public static let currentVersion: UInt64 = 3
  /// The value of ``recoveries`` in records of healthy bases.
  public static let healthyRecoveries: UInt64 = 3
}

extension BootRecord: CompactCodable {
  public func encode(into writer: inout Writer) {
    writer.uint(BootRecord.currentVersion)
    writer.fixed32(key)
    writer.uint(systemLength)
    writer.uint(flags)
    if recoveries > 0 { writer.uint(recoveries) }
  }

  private var flags: UInt64 { (indexersUpdated ? 1 : 0) | (fastForwarding ? 2 : 0) | (recoveries > 0 ? 4 : 0) }

  public init(from reader: inout Reader) throws(DecodingError) {
    let version = try reader.uint()
    guard version <= BootRecord.currentVersion else { throw .unknown(what: "boot record version", value: version) }
    self.init(key: try reader.fixed32(), systemLength: try reader.uint())
    self.version = version
    if version == 0 {
      heads = try reader.clock()
      recoveries = BootRecord.legacyRecoveries
      return
    }
    let flags = try reader.uint()
    indexersUpdated = flags & 1 != 0
    fastForwarding = flags & 2 != 0
    recoveries = flags & 4 == 0 ? 0 : try reader.uint()
  }

  /// The value that the JavaScript module assumes for records of version 0.
  private static let legacyRecoveries: UInt64 = 1
}
