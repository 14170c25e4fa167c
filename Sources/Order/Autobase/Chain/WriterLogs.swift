import AutobaseOrder
package import ByteCoding
package import Corestore
import Hyperbee
package import Hypercore

/// Reads in the stored logs which system core each writer has named last, and notes what it lacks for that.
package struct WriterLogs {
  /// How many of the newest nodes of a writer may have been lost with it.
  private static let lostNodeCount = 16

  var needs = NeededBlocks()
  /// The writers whose newest blocks are no messages.
  package private(set) var unreadable: Set<Fixed32> = []
  private let storage: any BaseStorage
  private let keys: BlockKeys

  init(_ storage: any BaseStorage, _ keys: BlockKeys) { (self.storage, self.keys) = (storage, keys) }

  /// For a reader. Only that of an encrypted base needs the keys.
  package init(_ store: Corestore, base: Fixed32 = Fixed32(), encryptionKey: Fixed32? = nil) {
    self.init(CorestoreStorage(store), BlockKeys(baseKey: base, encryptionKey: encryptionKey))
  }

  /// The blocks to fetch, by log. For a log without any, the head will do.
  package var missing: [Fixed32: Set<UInt64>] { needs.missing }
  /// The first of them, for people.
  package var firstMissing: String? { needs.wait }

  /// The core in the newest readable node of a writer, and the node that holds its key.
  mutating func lastWord(of writer: Fixed32) throws -> CheckpointState.Mark<Fixed32>? {
    guard try storage.isStored(writer), case let log = try storage.writer(writer), log.length > 0 else {
      needs.note(writer, nil, "the log of writer")
      return nil
    }
    let messages = LoggedMessages(log: log, keys: keys)
    for length in (1...log.length).reversed().prefix(Self.lostNodeCount) {
      do {
        let found = try needs.read(writer, "the log of writer") {
          try CheckpointState.digest(at: length) { try messages.message($0) }
        }
        if let found { return found }
      } catch  where error is DecodingError || error is EncryptionError {
        unreadable.insert(writer)
        return nil
      }
    }
    return nil
  }

  package mutating func manifest(of core: Fixed32) throws -> Manifest? {
    try needs.core(core, 0, "the system log", in: storage)?.manifest
  }

  /// The signed head of a system core, with its last block.
  package mutating func head(of core: Fixed32) throws -> Excerpt? {
    guard let log = try needs.core(core, 1, "the system log", in: storage)?.signedLog as? Hypercore else { return nil }
    return try needs.read(core, "the system log") { try Excerpt(of: log, blocks: [log.length - 1]) }
  }

  /// The state at the signed head of a system core.
  package mutating func state(of core: Fixed32) throws -> SignedState? {
    guard let head = try head(of: core) else { return nil }
    guard let encryptionKey = keys.encryptionKey else { return SignedState(head) }
    guard let blocks = try SignedSystem.replacements(before: head.manifest, storage, &needs) else { return nil }
    if blocks.count > keys.newest { try keys.update(length: UInt64(blocks.count)) { blocks[Int($0)] } }
    return SignedState(head, encryption: BaseEncryption(encryptionKey, keys))
  }

  /// The members at the signed head of a system core, without the removed ones.
  private mutating func members(of system: Manifest) throws -> [(key: Fixed32, member: Member)] {
    guard try state(of: system.key) != nil, let log = try storage.view(key: system.key)?.signedLog else { return [] }
    let bee = Hyperbee(DecryptedLog(log, keys.view(SystemView.name, system)))
    let members = try needs.read(system.key, "the system log") { try SystemView.members(in: bee) } ?? []
    return members.filter { !$0.member.isRemoved }
  }

  /// Whether the log of a member has a value that the signed head of a system core does not include.
  package mutating func hasValues(after system: Manifest) throws -> Bool {
    for (writer, member) in try members(of: system) where try storage.isStored(writer) {
      let messages = LoggedMessages(log: try storage.writer(writer), keys: keys)
      for index in min(member.length, messages.length)..<messages.length {
        guard let message = try? messages.message(index + 1) else { break }
        if message.value != nil { return true }
      }
    }
    return false
  }

  /// The last words of those members of a system core that name a later one.
  mutating func links(ofMembersOf system: Manifest) throws -> [Link] {
    try members(of: system).compactMap { writer, _ in
      guard let word = try lastWord(of: writer)?.value, word != system.key, let core = try manifest(of: word),
        !core.signers.isEmpty, core.start >= system.start
      else { return nil }
      return try link(of: writer, asMemberOf: system)
    }
  }

  /// The last word of a writer, with its proof.
  ///
  /// - Parameter system: a core in which to prove that the writer is a member.
  package mutating func link(of writer: Fixed32, asMemberOf system: Manifest? = nil) throws -> Link? {
    guard let store = (storage as? CorestoreStorage)?.store, let word = try lastWord(of: writer),
      let core = try manifest(of: word.value), try store.has(key: system?.key ?? writer)
    else { return nil }
    do {
      let membership = try system.map { system in
        try Excerpt(of: store.get(key: system.key)) { _ = try Link.isMember(writer, in: $0, system, keys) }
      }
      let block = try Excerpt(of: store.get(key: writer, isReadOnly: true), blocks: [word.length - 1])
      return Link(Link.bytes(block, core, membership: membership), keys)
    } catch  where error is MerkleError || error is LogError {
      // A sparse copy may lack the way from a block to its newest head.
      return nil
    }
  }
}
