import Corestore
import Hypercore
import Hyperdrive
import Models
import Registry
import RegistryNode
import Replication
import StoreToolKit
import ToolKit
import Transport
import TransportToolKit
import VerifiedReader

/// A drive in a store, and the peers that have what the store lacks.
struct OpenDrive {
  let drive: Drive
  let store: Corestore
  private let text: String
  private let peers: DrivePeers?
  private let lock: StoreLock?
  /// Nil unless it was named as a model.
  private(set) var model: FoundModel?
  /// Nil unless a version of a model pins the files.
  private(set) var version: VersionCheck?
  /// Why files of a version may be missing that the store's node would fetch.
  private(set) var idleNode: ToolError?

  init(_ drive: Drive, in store: Corestore, text: String) {
    (self.drive, self.store, self.text, peers, lock) = (drive, store, text, nil, nil)
  }

  /// Opens a drive to read it. With peers, first fetches its newest list of files from them, or that of the version.
  ///
  /// - Parameters:
  ///   - isChanging: whether the store will be told where contents lie.
  ///   - asksRegistry: whether the node of the store is asked for a drive that is not named as a model, too.
  ///   - ignoresPin: whether a model stands for the newest state of its drive.
  ///   - nodes: the way to the peers, if the command has one already.
  init(
    reading options: DriveOptions, _ peers: PeerOptions? = nil, at version: UInt64? = nil, isChanging: Bool = false,
    asksRegistry: Bool = false, ignoresPin: Bool = false, over nodes: RemoteNodes? = nil
  ) throws {
    let reference = options.drive
    var peers = try peers?.completed(for: reference)
    let remote = try nodes ?? peers?.remoteNodes(as: options.location)
    var model: FoundModel?
    if case .model(let text) = reference.target {
      model = try ModelLookup(text: text, location: options.location, peers: peers, over: remote).find()
    }
    if let nodes = model?.nodes, let named = peers?.peers {
      peers?.peers = nodes + named.filter { !$0.peer.lacksKey && !nodes.contains($0) }
    }
    let key = try model?.drive ?? reference.key(in: options.location)
    let pinned = ignoresPin || version != nil ? nil : model?.pinned
    if version != nil, let pinned = model?.pinned {
      Messages.warning(
        "the files are not checked against the model's signed version \(pinned.text), "
          + "because --at selects a version of the drive, not of the model")
    }
    let searches = try peers?.searches(for: reference) == true || peers?.searchesLostEnd(of: key, options) == true
    let member =
      try peers != nil && (model != nil || asksRegistry)
      ? StoreMember.lending(key, pinned?.version, options.location) : nil
    if let member, let named = peers, named.peers.isEmpty { peers?.peers = try member.peers(named.dht) }
    let hasPeers = searches || peers?.peers.isEmpty == false || member != nil
    if !hasPeers, let pinned, let idle = try StoreMember(options.location), !idle.isRunning,
      (try? idle.node.members().count) != 1
    {
      idleNode = ToolError(
        .temporary, "the store does not have all of \(pinned.text) yet, and its node is not running",
        hint: "start the node, or pass --server KEY@ADDRESS to use another node")
    }
    store =
      try hasPeers
      ? options.location.open(create: true) : isChanging ? options.location.open() : options.location.openDrives()
    guard try hasPeers || store.has(key: key) else {
      throw idleNode
        ?? ToolError(
          .negative, "the store does not have the drive \(reference.text)",
          hint:
            "\(here: "hc-drive get --peer KEY@ADDRESS \(SafeText.word(reference.text))") fetches "
            + "it from a peer; to find peers through a DHT, pass --dht NODES"
        )
    }
    (text, lock, self.model) = (reference.text, nil, model)
    let drive = try Drive(key: key, in: store, encryptionKey: options.encryptionKey?.key())
    // The nodes have the files of a version that this store has published and given up.
    let needsPeers = try pinned != nil || !drive.isOwn || store.isInDoubt(about: drive.log)
    var isNewest = false
    if let peers, let remote, !peers.peers.isEmpty || hasPeers && needsPeers {
      let found = try DrivePeers(
        peers, over: remote, store, in: options.location.resolve().path, drive: key, pinned, member)
      self.peers = found
      if searches, try pinned.map({ try !drive.isWhole(at: $0.version.list) }) ?? true {
        try found.search(for: key, text)
      }
      isNewest = try found.fetchList(of: drive, text, searches: searches)
    } else {
      self.peers = nil
    }
    guard drive.log.length > 0 || drive.isOwn else { throw idleNode ?? DriveError.nothingKnown }
    do {
      if let pin = pinned?.version.list, try !pin.isComparable(with: drive.log) {
        throw LogError.blockNotAvailable(index: pin.length, length: drive.log.length)
      }
      let chosen =
        try pinned.map { try drive.checkout($0.version.list.length) } ?? Self.choose(version, reference, of: drive)
      if drive.log.contiguousLength < drive.log.length {
        // Blocks that only other versions need may be missing.
        var files = try chosen.files()
        while try files.next() != nil {}
      }
      self.drive = chosen
      self.version = try pinned.map { try VersionCheck($0, chosen) }
    } catch LogError.blockNotAvailable {
      if self.peers != nil, let pin = pinned?.version.list, drive.log.fork == pin.fork {
        throw ToolError(
          .temporary, "the nodes do not have the list of files of \(text) yet",
          hint: "\(here: "hc-drive versions") shows which nodes have the version")
      }
      // Not every verb has the option.
      let remedy =
        peers == nil ? "\(here: "hc-drive ls --peer KEY@ADDRESS \(SafeText.word(text))")" : "--peer KEY@ADDRESS"
      throw idleNode
        ?? ToolError(
          .negative, "this store has only a part of the list of files of \(text)",
          hint: "\(remedy) fetches the rest from a peer")
    }
    if isNewest, drive.log.fork > 0 { try fetchContentsHead() }
  }

  /// Drops contents that are stored here, but were cut off when the writer went back to an earlier version. Those of
  /// other files can have taken their place since.
  private func fetchContentsHead() throws {
    let contents = try drive.contents()
    guard let peers, contents.length > 0, try drive.contentLength() > 0 else { return }
    try peers.fetch(contents, .head, "the contents of \(text)")
  }

  /// Opens a drive to change it.
  init(writing options: DriveOptions) throws {
    let directory = try options.location.resolve().path
    let key = try options.drive.key(in: options.location)
    store = try options.location.open()
    lock = try StoreLock(writing: directory, onWait: Waiting.forStore)
    text = options.drive.text
    peers = nil
    drive = try Drive(key: key, in: store, encryptionKey: options.encryptionKey?.key())
    try admitWriting(options)
  }

  private static func choose(_ version: UInt64?, _ reference: DriveReference, of drive: Drive) throws -> Drive {
    if let fork = reference.fork, fork != drive.log.fork {
      throw ToolError(
        .negative,
        "the pear:// link refers to a different history of the drive: the link is for fork \(fork), but "
          + "this store has fork \(drive.log.fork) (each truncation starts a new fork)")
    }
    guard let version = version ?? reference.version else { return drive }
    guard version <= drive.version else {
      throw ToolError(.negative, "the drive has no version \(version) yet; its newest version is \(drive.version)")
    }
    guard try drive.isVersion(version) else { throw DriveError.notAVersion(version) }
    if let hash = reference.treeHash, try drive.log.treeHash(at: version) != hash {
      throw ToolError(.integrity, "version \(version) of the drive does not match the hash in the pear:// link")
    }
    return try drive.checkout(version)
  }

  var hasPeers: Bool { peers != nil }

  /// Fetches the contents of files, as far as they are missing.
  ///
  /// - Parameter obstacle: returns an error that ends this at once.
  func fetch(_ files: [DriveFile], obstacle: @escaping () -> (any Error)?) throws {
    peers?.obstacle = obstacle
    defer { peers?.obstacle = { nil } }
    // A list of pieces is needed before the pieces themselves are known.
    try fetch(files.compactMap(\.entry.blob).filter(\.isBlockMap).map(\.blocks))
    let missing = try files.compactMap { try $0.content }.filter { try !$0.isStored() }
    try fetch(missing.flatMap { try $0.blocks() }, byteCount: missingByteCount(missing))
  }

  /// About how much of some contents is missing: a cut download has left a part of them.
  func missingByteCount(_ contents: [Content]) throws -> UInt64 {
    let log = try drive.contents()
    var seen: Set<Blob> = []
    return try contents.filter { seen.insert($0.blob).inserted }.reduce(0) { sum, content in
      guard let ranges = try? content.blocks(), !ranges.isEmpty else { return sum }
      let stored = try ranges.reduce(0.0) { try $0 + Double(log.storedBlockIndexes(in: $1, limit: .max).count) }
      let share = 1 - stored / ranges.reduce(0.0) { $0 + Double($1.count) }
      return try sum.addingWithoutOverflow(UInt64(Double(min(content.byteCount(), 1 << 62)) * share))
    }
  }

  /// Forgets the blocks of a file that do not have their hashes, so that peers send them again.
  func forgetDamage(in file: DriveFile) throws {
    let log = try drive.contents()
    let damaged = try (file.content?.blocks() ?? []).joined().filter { try log.soundBlock($0) == nil }
    try store.write { for range in damaged.map({ $0..<$0 + 1 }).joiningNeighbours() { try log.clear(range) } }
  }

  /// Fetches the blocks that hold a part of a file.
  func fetch(_ range: Range<UInt64>, of file: DriveFile) throws {
    guard peers != nil, let content = try file.content else { return }
    if let blob = file.entry.blob, blob.isBlockMap { try fetch([blob.blocks]) }
    while case .probably(let blocks) = try content.part(range) { try fetch([blocks]) }
    if case .blocks(let blocks) = try content.part(range) { try fetch(blocks) }
  }

  func fetch(_ blocks: [Range<UInt64>], byteCount: UInt64? = nil) throws {
    guard let peers else { return }
    let contents = try drive.contents()
    let missing = try blocks.filter { try !$0.isEmpty && !contents.has($0) }
    guard !missing.isEmpty else { return }
    try peers.fetch(contents, .ranges(missing), "the contents of \(text)", byteCount: byteCount)
  }

  /// The path that the user gave, or else that of the link.
  func path(_ argument: String?, _ reference: DriveReference) throws -> DrivePath {
    try DrivePath(argument ?? reference.path ?? "/", convention: .unix)
  }

  /// The file at a path, or where a link there leads.
  ///
  /// - Throws: ``ToolError`` with status ``ExitStatus/negative`` when there is none.
  func file(_ path: DrivePath) throws -> DriveFile {
    do { if let file = try drive.file(following: path) { return file } } catch DriveError.aboveRoot(let link) {
      throw ToolError(.negative, "the link \(path) points outside the drive, to \(link)")
    }
    if path != .root, let link = try drive.file(path)?.entry.link {
      if let place = try? DrivePath(link, in: path.folder), try !drive.members(of: place).isEmpty {
        throw ToolError(.negative, "the link \(path) points to the folder \(place), not to a file")
      }
      throw ToolError(.negative, "the link \(path) points to \(link), which does not exist in the drive")
    }
    let name = SafeText.word(text)
    if try path == .root || !drive.members(of: path).isEmpty {
      throw ToolError(
        .negative, "\(path) is a folder",
        hint: "\(here: "hc-drive ls \(name) \(SafeText.word(path.description))") lists it")
    }
    throw ToolError(
      .negative, "the drive has no file \(path)", hint: "\(here: "hc-drive ls -R \(name) /") lists all files")
  }
}

extension UInt64 {
  /// The writer of a drive chooses its sizes.
  func addingWithoutOverflow(_ other: UInt64) -> UInt64 { self + Swift.min(other, .max - self) }
}
