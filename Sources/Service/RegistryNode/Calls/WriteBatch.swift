import ByteCoding
import Registry

/// The operations that the calls of one transaction append, collected call by call.
struct WriteBatch {
  private let service: RegistryService
  /// Whether another process is writing. The entries are then unknown until it has finished.
  private let isReadingOnly: Bool
  private(set) var operations: [RegistryOperation] = []
  /// The entries changed by the first `seenCount` operations, by the bytes of their names.
  private var changed: [[UInt8]: Entry?] = [:]
  private var seenCount = 0
  /// The answer to the check of deletions, which is the same for every entry.
  private var deletionDoubt: MembersInDoubt??

  init(_ service: RegistryService, isReadingOnly: Bool) {
    self.service = service
    self.isReadingOnly = isReadingOnly
  }

  /// The entry with this name after the operations collected so far.
  mutating func entry(_ name: String) throws -> Entry? {
    guard !isReadingOnly else { throw RegistryFailure.writtenByOthers }
    for operation in operations[seenCount...] {
      switch operation {
      case .putEntry(let entry): changed[Array(entry.name.utf8)] = .some(entry)
      case .deleteEntry(let name): changed[Array(name.name.utf8)] = .some(nil)
      case .addWriter, .removeWriter: break
      }
    }
    seenCount = operations.count
    return try changed[Array(name.utf8)] ?? service.node.view.get(name)
  }

  /// Adds the operations of a call: all of them, or none when one is refused.
  mutating func append(_ new: [RegistryOperation]) throws {
    for operation in new { try check(operation) }
    operations += new
  }

  /// Refuses operations that `apply` would ignore, so that the caller learns of it, and operations that would crash
  /// the programs of other members.
  private mutating func check(_ operation: RegistryOperation) throws {
    switch operation {
    case .putEntry(let entry):
      if entry.name.isEmpty { throw RegistryFailure.refused("The entry has no name", code: "BAD_ENTRY") }
      for (field, text) in [("name", entry.name), ("type", entry.type), ("owner", entry.owner)] {
        guard let excess = RegistryMethod.excess(field, text) else { continue }
        throw RegistryFailure.refused("The entry's \(excess)", code: "TOO_LARGE")
      }
    case .deleteEntry:
      let doubt = try deletionDoubt ?? service.membersInDoubt?(operation)
      deletionDoubt = .some(doubt)
      try doubt.map { throw RegistryFailure($0) }
    case .addWriter(let writer):
      _ = try key(writer)
      if let excess = try TooManyIndexers(after: operations + [operation], in: service.node) {
        throw RegistryFailure.refused("No writer is added: \(excess); \(excess.remedy)", code: "TOO_MANY_INDEXERS")
      }
    case .removeWriter(let writer):
      try checkRemoval(key(writer))
      try service.membersInDoubt?(operation).map { throw RegistryFailure($0) }
    }
  }

  private func key(_ writer: WriterKey) throws(RegistryFailure) -> Fixed32 {
    guard let key = writer.key else {
      throw .refused("The writer's key has \(writer.bytes.count) bytes, not 32", code: "BAD_KEY")
    }
    return key
  }

  private func checkRemoval(_ key: Fixed32) throws {
    let leaving = operations.compactMap { if case .removeWriter(let writer) = $0 { writer.key } else { nil } }
    let refusal: RegistryNode.RemovalRefusal?
    do {
      refusal = try service.node.removalRefusal(of: key, leaving: Set(leaving), isSilent: service.isSilent)
    } catch let error as RegistryNodeError {
      // Writing entries does not need the list of members, so a node can be writable before the list has arrived.
      throw RegistryFailure(error)
    }
    switch refusal {
    case .notAWriter: throw RegistryFailure.refused("Not a writer", code: "NOT_A_WRITER")
    case .lastIndexer: throw RegistryFailure.refused("Cannot remove the last indexer", code: "LAST_INDEXER")
    case .tooFewLeft(let silent, let needed):
      throw RegistryFailure.refused(
        "Nothing would become final: after the removal \(needed) indexers must vote, but \(silent.count) are silent; "
          + "`registry-admin remove-writer --force` on a node removes it anyway", code: "TOO_FEW_LEFT")
    case nil: return
    }
  }
}

extension RegistryFailure {
  static let writtenByOthers = RegistryFailure.busy("Another process is writing to the store")

  fileprivate init(_ doubt: MembersInDoubt) {
    self = .refused("\(doubt); when they know it, run `\(doubt.remedy)`", code: "MEMBER_IN_DOUBT")
  }
}
