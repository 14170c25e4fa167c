public import ByteCoding

/// The state of the base at some length of the system view. Each flush of the view ends with it.
///
/// ```
/// version uint (0, 1 or 2) · members uint · pendingIndexers array(fixed32)
/// · indexers clock · heads clock · views clock
/// version 2: · encryptionLength uint · flags uint {1: entropy} [entropy fixed32]
/// ```
///
/// Source: docs/reference/formats/autobase.md §2.5.
public struct SystemInfo: Sendable, Hashable {
  /// 1, or 2 after a fork.
  public var version: UInt64
  /// The number of members, without removed ones.
  public var members: UInt64
  /// New indexers of which no node has been linked yet.
  public var pendingIndexers: [Fixed32]
  /// The indexers in the order of the view manifests, with the length linked so far.
  public var indexers: [Checkout]
  /// The heads of the graph of applied nodes.
  public var heads: [Checkout]
  /// The keys and lengths of the user views that are not empty.
  public var views: [Checkout]
  /// The length of the encryption view.
  public var encryptionLength: UInt64
  /// The seed of the view namespaces, since version 2.
  public var entropy: Fixed32?

  /// Creates the state of a base without applied nodes.
  public init(version: UInt64 = 1) {
    self.version = version
    members = 0
    pendingIndexers = []
    indexers = []
    heads = []
    views = []
    encryptionLength = 0
  }

  /// The highest version that we can read.
  public static let maximumVersion: UInt64 = 2
}

extension SystemInfo: CompactCodable {
  public func encode(into writer: inout Writer) {
    writer.uint(version)
    writer.uint(members)
    writer.array(pendingIndexers)
    writer.array(indexers)
    writer.array(heads)
    writer.array(views)
    guard version >= 2 else { return }
    writer.uint(encryptionLength)
    writer.uint(entropy == nil ? 0 : 1)
    if let entropy { writer.fixed32(entropy) }
  }

  public init(from reader: inout Reader) throws(DecodingError) {
    version = try reader.uint()
    guard version <= SystemInfo.maximumVersion else { throw .unknown(what: "system version", value: version) }
    members = try reader.uint()
    pendingIndexers = try reader.array(minimumSize: 32)
    indexers = try reader.clock()
    heads = try reader.clock()
    views = try reader.clock()
    encryptionLength = version >= 2 ? try reader.uint() : 0
    let flags = version >= 2 ? try reader.uint() : 0
    entropy = flags & 1 == 0 ? nil : try reader.fixed32()
  }
}
