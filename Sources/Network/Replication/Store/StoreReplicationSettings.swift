/// Limits and options for the replication of a store.
public struct StoreReplicationSettings: Sendable {
  /// Settings for each log.
  public var core = ReplicationSettings()
  /// Whether stored logs that are not in use are opened when a peer asks for them.
  public var opensStoredLogs = true
  /// Time between two checks for logs that are no longer needed, in milliseconds.
  public var idleCheckMilliseconds: UInt64 = 2_000
  /// Number of checks in a row at which a log must be unneeded before it is closed.
  public var idleCheckCount = 3
  /// Number of waiting requests of one connection above which no more data should be read from it.
  public var maximumQueuedRequests = 65_536

  public init() {}
}
