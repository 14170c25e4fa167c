package import ByteCoding
import Hyperbee
import Hypercore

/// The cores that make up a base, as far as copies of them tell.
///
/// | this | names |
/// |---|---|
/// | the key of the base | the founder's log |
/// | a message of a writer | the writers of its heads, and in its digest a system core |
/// | a block of a system core | a present or former member, or the indexers, heads and views of that moment |
/// | the manifest of a system core | the encryption core, after a forced replacement of the indexers |
/// | an announcement of a peer | a writer to which nothing need refer yet |
///
/// Blocks may arrive in any order, and some never do. Each is read once.
package struct BaseCores {
  package enum Role: String { case writer, system, encryption, view }

  package struct Core {
    package let key: Fixed32
    package fileprivate(set) var role: Role
    /// Whether the founder's log leads to it. Anybody who knows the key of the base can announce any other core.
    package fileprivate(set) var isReferenced: Bool
    /// The first block that was found to be something else than its role demands.
    package fileprivate(set) var unreadableBlock: UInt64?
    /// The greatest length that was named.
    fileprivate var namedLength: UInt64 = 0
    /// Of a writer: the length that a signed state includes.
    fileprivate var finalLength: UInt64 = 0
    /// Of a writer: the system core that it has named last, and its own length there.
    fileprivate var lastWord: Checkout?
    fileprivate var cursor = CopyCursor()
  }

  /// Announcements can add no more cores than this.
  private static let unreferencedLimit = 4096

  package let key: Fixed32
  /// In the order in which they were found, the founder first.
  package private(set) var all: [Core] = []
  private let keys: BlockKeys
  private var positions: [Fixed32: Int] = [:]
  private var unreferencedCount = 0
  /// The system cores after which a writer has named another.
  private var left: Set<Fixed32> = []
  private var newest: (core: Fixed32, manifest: Manifest, length: UInt64, info: SystemInfo)?
  private var hasReadFounder = false
  private var hasNews = true

  /// - Parameter encryptionKey: nil if the base is not encrypted.
  package init(_ key: Fixed32, encryptionKey: Fixed32?) {
    (self.key, keys) = (key, BlockKeys(baseKey: key, encryptionKey: encryptionKey))
    add(key, .writer, length: 1, isReferenced: true)
  }

  /// The system core with the latest state that was read.
  package var newestSystem: Fixed32? { newest?.core }

  /// The least length of each core that a whole copy needs. The others are former cores, with whose blocks the present ones
  /// begin, and logs of which no entry is known.
  package var neededLengths: [Fixed32: UInt64] {
    var lengths: [Fixed32: UInt64] = [:]
    for core in all where core.role == .writer && (core.isReferenced || core.unreadableBlock == nil) {
      if case let length = max(core.namedLength, core.cursor.length), length > 0 { lengths[core.key] = length }
      // The signed state has left behind whatever its own entries name.
      if core.isReferenced, let word = core.lastWord, word.length > core.finalLength, !left.contains(word.key) {
        lengths[word.key] = lengths[word.key] ?? 1
      }
    }
    guard let newest else { return lengths }
    lengths[newest.core] = newest.length
    for view in newest.info.views { lengths[view.key] = view.length }
    if let key = newest.manifest.linked?.first { lengths[key] = 1 }
    return lengths
  }

  /// The writers with copied entries that no signed state includes. A new node may learn of them in no other way.
  package var announcement: [Checkout] {
    all.filter { $0.role == .writer && $0.unreadableBlock == nil && $0.cursor.length > $0.finalLength }
      .map { Checkout(key: $0.key, length: $0.cursor.length) }
  }

  package mutating func hear(_ announced: [Checkout]) {
    for writer in announced { add(writer.key, .writer, length: writer.length, isReferenced: false) }
  }

  /// Reads the blocks that have arrived, in the known cores and in those that they name.
  ///
  /// - Parameter copy: nil if nothing is stored of a core.
  /// - Returns: whether anything has changed since the last call.
  /// - Throws: ``UnreadableBase``, and errors of the copies.
  package mutating func update(_ copy: (Fixed32) throws -> (any PartialCopy)?) throws -> Bool {
    var hadNews = false
    // What a later core says can make an earlier one readable, or referenced.
    repeat {
      hadNews = exchange(&hasNews, with: false) || hadNews
      var index = 0
      while index < all.count {
        if let log = try copy(all[index].key) { try read(log, index) }
        index += 1
      }
    } while hasNews
    return hadNews
  }

  private mutating func add(_ key: Fixed32, _ role: Role, length: UInt64 = 0, isReferenced: Bool) {
    if positions[key] == nil {
      guard isReferenced || unreferencedCount < Self.unreferencedLimit else { return }
      if !isReferenced { unreferencedCount += 1 }
      (positions[key], hasNews) = (all.count, true)
      all.append(Core(key: key, role: role, isReferenced: isReferenced))
    }
    guard let index = positions[key] else { return }
    if isReferenced, !all[index].isReferenced {
      (all[index], hasNews) = (Core(key: key, role: role, isReferenced: true), true)
      unreferencedCount -= 1
    }
    // A claim of a stranger must not make the copy of a member's log look incomplete.
    guard isReferenced == all[index].isReferenced, length > all[index].namedLength else { return }
    (all[index].namedLength, hasNews) = (length, true)
  }

  // MARK: Reading

  private mutating func read(_ log: any PartialCopy, _ index: Int) throws {
    var (core, cursor) = (all[index], all[index].cursor)
    guard core.role != .view, cursor.hasMore(in: log), let manifest = log.manifest else { return }
    if core.role == .encryption { return try readEntropies(log, isReferenced: core.isReferenced) }
    if core.role == .system {
      if let key = manifest.linked?.first { add(key, .encryption, isReferenced: core.isReferenced) }
    }
    let plain = DecryptedLog(
      log, core.role == .writer ? keys.writer(core.key, manifest) : keys.view(SystemView.name, manifest))
    let bee = Hyperbee(plain)
    try cursor.advance(in: log) { block in
      do {
        if core.role == .system {
          if block > 0 { try read(bee, at: block, of: core, manifest) }
        } else if !manifest.signers.isEmpty {
          // An anchor has no signers, and names only the node before it.
          try read(OplogMessage(decoding: plain.block(at: block)), at: block, of: &core)
        }
      } catch EncryptionError.missingKey {
        return false
      } catch  where error is DecodingError || error is EncryptionError || error is BeeError || error is AutobaseError {
        if core.key == key, block == 0 || !hasReadFounder { throw unreadable }
        core.unreadableBlock = min(core.unreadableBlock ?? block, block)
      }
      hasNews = true
      return true
    }
    (all[index].cursor, all[index].lastWord, all[index].unreadableBlock) = (cursor, core.lastWord, core.unreadableBlock)
  }

  private var unreadable: UnreadableBase { UnreadableBase(key: key, isDecrypted: keys.encryptionKey != nil) }

  private mutating func read(_ message: OplogMessage, at block: UInt64, of writer: inout Core) throws {
    if writer.key == key {
      // Noise can pass for a message, but hardly for the first one.
      guard block > 0 || message.heads.isEmpty && message.batch > 0 else { throw unreadable }
      hasReadFounder = true
    }
    for head in message.heads { add(head.key, .writer, length: head.length, isReferenced: writer.isReferenced) }
    guard let system = message.digest?.key else { return }
    add(system, .system, isReferenced: writer.isReferenced)
    var (earlier, later) = (writer.lastWord, Optional(Checkout(key: system, length: block + 1)))
    if earlier?.length ?? 0 > block { swap(&earlier, &later) }
    writer.lastWord = later
    if writer.isReferenced, let earlier, earlier.key != later?.key { left.insert(earlier.key) }
  }

  private mutating func read(_ bee: Hyperbee, at block: UInt64, of system: Core, _ manifest: Manifest) throws {
    let (entry, isReferenced) = (try bee.get(sequence: block), system.isReferenced)
    if let writer = Fixed32(entry.key.dropFirst(2)), entry.key == SystemView.memberKey(writer), let value = entry.value
    {
      let length = try Member(decoding: value).length
      add(writer, .writer, length: length, isReferenced: isReferenced)
      if isReferenced, let index = positions[writer] { all[index].finalLength = max(all[index].finalLength, length) }
    }
    guard entry.key == SystemView.infoKey, let info = try SystemView.info(at: block + 1, bee) else { return }
    for writer in info.indexers + info.heads {
      add(writer.key, .writer, length: writer.length, isReferenced: isReferenced)
    }
    for view in info.views { add(view.key, .view, isReferenced: isReferenced) }
    let rank = newest.map { ($0.info.encryptionLength, $0.length, $0.manifest.start) } ?? (0, 0, 0)
    if isReferenced, (info.encryptionLength, block + 1, manifest.start) > rank {
      newest = (system.key, manifest, block + 1, info)
    }
  }

  private mutating func readEntropies(_ log: any PartialCopy, isReferenced: Bool) throws {
    guard isReferenced, log.length > keys.newest, log.length <= SignedSystem.maximumReplacementCount,
      try log.storedBlockIndexes(in: 0..<log.length, limit: Int(log.length)).count == log.length
    else { return }
    if (try? keys.update(length: log.length) { try log.block(at: $0) }) == true { hasNews = true }
  }
}
