/// Options for opening a store.
public struct StoreOptions: Sendable {
  /// Whether an acknowledged commit survives a power failure.
  public enum Durability: Sendable {
    /// It does: every commit waits for the disk.
    case full
    /// A power failure may undo the newest commits. The end of a process never does.
    case normal

    var pragma: String { self == .full ? "FULL" : "NORMAL" }
  }

  /// Whether to create a missing store.
  public var create = true
  /// Whether to open the store for reading only.
  public var isReadOnly = false
  /// Whether an acknowledged commit survives a power failure.
  public var durability = Durability.full
  /// How long a write transaction waits for other writers.
  public var busyTimeoutMilliseconds = 10_000
  /// The name of the SQLite VFS below the store; nil for the default. For tests with failing disks.
  public var fileSystem: String?

  /// Creates options. By default the store is created, writable and fully durable, and writers wait for ten seconds.
  public init(
    create: Bool = true, isReadOnly: Bool = false, durability: Durability = .full,
    busyTimeoutMilliseconds: Int = 10_000
  ) {
    self.create = create
    self.isReadOnly = isReadOnly
    self.durability = durability
    self.busyTimeoutMilliseconds = busyTimeoutMilliseconds
  }
}
