package import ByteCoding
package import Corestore
package import Hypercore

/// Reads in the stored logs which system core each writer has named last, and notes what it lacks for that.
package struct WriterLogs {
  /// How many of the newest nodes of a writer may have been lost with it.
  private static let lostNodeCount = 16

  var needs = NeededBlocks()
  private let storage: any BaseStorage
  private let keys: BlockKeys

  init(_ storage: any BaseStorage, _ keys: BlockKeys) { (self.storage, self.keys) = (storage, keys) }

  /// For a reader of a base that is not encrypted.
  package init(_ store: Corestore) {
    self.init(CorestoreStorage(store), BlockKeys(baseKey: Fixed32(), encryptionKey: nil))
  }

  /// The blocks to fetch, by log. For a log without any, the head will do.
  package var missing: [Fixed32: Set<UInt64>] { needs.missing }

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
      } catch  where error is DecodingError || error is EncryptionError { return nil }
    }
    return nil
  }

  package mutating func manifest(of core: Fixed32) throws -> Manifest? {
    try needs.core(core, 0, "the system core", in: storage)?.manifest
  }

  /// The signed head of a system core, with its last block.
  package mutating func head(of core: Fixed32) throws -> Excerpt? {
    guard let log = try needs.core(core, 1, "the system core", in: storage)?.signedLog as? Hypercore else { return nil }
    return try needs.read(core, "the system core") { try Excerpt(of: log, blocks: [log.length - 1]) }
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
