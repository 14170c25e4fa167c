public import ByteCoding

/// The number of a core in its storage.
public struct CoreID: Hashable, Sendable, RawRepresentable {
  /// The number.
  public let rawValue: UInt32
  /// Creates the identifier of the core with this number.
  public init(rawValue: UInt32) { self.rawValue = rawValue }
}

/// The number of an area in its storage.
public struct AreaID: Hashable, Sendable, RawRepresentable {
  /// The number.
  public let rawValue: UInt32
  /// Creates the identifier of the area with this number.
  public init(rawValue: UInt32) { self.rawValue = rawValue }
}

/// A name of a core inside a namespace.
public struct Alias: Hashable, Sendable {
  /// The namespace in which the name was given. 32 zero bytes for the root.
  public var namespace: Fixed32
  /// The name as bytes. A text name is stored as UTF-8.
  public var name: [UInt8]

  public init(namespace: Fixed32, name: [UInt8]) {
    self.namespace = namespace
    self.name = name
  }
}

/// The stored properties of a new core.
public struct NewCore: Sendable, Equatable {
  /// The core key: the hash of the manifest, or the public key of a compat core.
  public var key: Fixed32
  /// The name under which the core is looked up and announced.
  public var discoveryKey: Fixed32
  /// The encoded manifest. Nil until it is known.
  public var manifest: [UInt8]?
  /// The public key of the key pair that writes the core here. The secret key is stored elsewhere.
  public var publicKey: Fixed32?

  /// Creates the properties of a new core.
  public init(key: Fixed32, discoveryKey: Fixed32, manifest: [UInt8]?, publicKey: Fixed32?) {
    self.key = key
    self.discoveryKey = discoveryKey
    self.manifest = manifest
    self.publicKey = publicKey
  }
}

/// The stored record of a core.
public struct CoreRecord: Sendable, Equatable {
  /// The number of the core.
  public let id: CoreID
  /// The core key.
  public let key: Fixed32
  /// The name under which the core is looked up and announced.
  public let discoveryKey: Fixed32
  /// The encoded manifest. Nil until it is known.
  public var manifest: [UInt8]?
  /// The public key of the key pair that writes the core here.
  public var publicKey: Fixed32?
  /// Whether two conflicting signatures were found. The core then accepts no more data.
  public var isFrozen: Bool
  /// The area of the default state. Static copies of a core share the area.
  public let area: AreaID

  public init(id: CoreID, new: NewCore, isFrozen: Bool = false, area: AreaID) {
    self.id = id
    key = new.key
    discoveryKey = new.discoveryKey
    manifest = new.manifest
    publicKey = new.publicKey
    self.isFrozen = isFrozen
    self.area = area
  }
}

/// The newest state of a log.
public struct Head: Sendable, Equatable {
  /// Number of truncations.
  public var fork: UInt64
  /// Number of blocks.
  public var length: UInt64
  /// The size of all blocks in bytes.
  public var byteLength: UInt64
  /// The tree hash at ``length``.
  public var rootHash: Fixed32
  /// The signature over fork, length and root hash. Nil for a log that is empty, unsigned, or exactly its prologue.
  public var signature: [UInt8]?
  /// The time at which the head was written, in milliseconds since 1970. 0 when unknown.
  public var timestamp: UInt64

  /// Creates a head from its fields.
  public init(
    fork: UInt64, length: UInt64, byteLength: UInt64, rootHash: Fixed32, signature: [UInt8]?, timestamp: UInt64 = 0
  ) {
    self.fork = fork
    self.length = length
    self.byteLength = byteLength
    self.rootHash = rootHash
    self.signature = signature
    self.timestamp = timestamp
  }
}

/// The prefix that a draft shares with another area.
public struct Dependency: Sendable, Equatable {
  /// The area that holds the prefix.
  public var area: AreaID
  /// Number of blocks in the prefix.
  public var length: UInt64

  /// Creates a reference to the first `length` blocks of `area`.
  public init(area: AreaID, length: UInt64) {
    self.area = area
    self.length = length
  }
}

/// The stored record of one state of a core.
public struct Area: Sendable, Equatable {
  /// The number of the area.
  public let id: AreaID
  /// The core it belongs to.
  public let core: CoreID
  /// The name of the draft; nil for the default state.
  public let name: String?
  /// The newest state.
  public var head: Head
  /// The prefix that a draft shares with another area.
  public var dependency: Dependency?
  /// Number of leading blocks that are all stored.
  public var contiguousLength: UInt64
  /// Number of leading blocks that some peer is known to store.
  public var remoteContiguousLength: UInt64

  public init(
    id: AreaID, core: CoreID, name: String?, head: Head, dependency: Dependency? = nil, contiguousLength: UInt64 = 0,
    remoteContiguousLength: UInt64 = 0
  ) {
    self.id = id
    self.core = core
    self.name = name
    self.head = head
    self.dependency = dependency
    self.contiguousLength = contiguousLength
    self.remoteContiguousLength = remoteContiguousLength
  }
}
