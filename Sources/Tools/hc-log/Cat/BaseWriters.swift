import Autobase
import ByteCoding
import Corestore
import Hyperbee
import Hypercore
import HypercoreCrypto

/// Finds the logs of a base's writers in a store, also as they arrive.
///
/// A program that keeps the base marks them with its key. Plain copies have no mark, but the first log entry of each
/// writer refers to an earlier one. If a copy lacks that entry, the later entries tell: they refer to other writers, or
/// entries of other writers refer to them.
struct BaseWriters {
  /// How many entries of a log are read for that.
  private static let sampleCount = 1_000

  private let store: Corestore
  private let base: Fixed32
  private var writers: Set<Fixed32> = []
  /// Logs that are known to be something else.
  private var others: Set<Fixed32> = []

  /// - Parameter log: the first writer's log, or any log that a program has marked.
  init(of log: Hypercore, in store: Corestore) throws {
    self.store = store
    base = try log.baseKey() ?? log.key
  }

  /// The writers that have got their first blocks since the last call.
  mutating func next() throws -> [Hypercore] {
    var open = try store.cores().map(\.key).filter { !writers.contains($0) && !others.contains($0) }
      .map { try store.get(key: $0, isReadOnly: true) }.filter { $0.length > 0 }
    var found: [Hypercore] = []
    while let index = try open.firstIndex(where: { try isWriter($0) }) {
      writers.insert(open[index].key)
      found.append(open.remove(at: index))
    }
    return found
  }

  private mutating func isWriter(_ log: Hypercore) throws -> Bool {
    if log.key == base { return true }
    if log.manifest.map(ViewIdentity.isOfView) != true {
      if let mark = try log.baseKey() {
        if mark == base { return true }
      } else {
        guard let first = try log.get(0) else { return try isLinkedToWriters(log) }
        if let message = try? OplogMessage(decoding: first) {
          return message.heads.contains { writers.contains($0.key) }
        }
      }
    }
    others.insert(log.key)
    return false
  }

  private func isLinkedToWriters(_ log: Hypercore) throws -> Bool {
    guard case let named = try Self.namedLogs(in: log, from: 0), !named.isEmpty else { return false }
    guard named.isDisjoint(with: writers) else { return true }
    return try writers.contains { key in
      let writer = try store.get(key: key, isReadOnly: true)
      let start = writer.length - min(writer.length, UInt64(Self.sampleCount))
      return try Self.namedLogs(in: writer, from: start).contains(log.key)
    }
  }

  /// The logs to which the first stored entries from an index on refer.
  private static func namedLogs(in log: Hypercore, from start: UInt64) throws -> Set<Fixed32> {
    var keys: Set<Fixed32> = []
    var next = start
    for _ in 0..<sampleCount {
      guard let (index, block) = try log.nextBlock(in: next..<log.length) else { break }
      // A log with other blocks is not that of a writer.
      guard let message = try? OplogMessage(decoding: block) else { break }
      keys.formUnion(message.heads.map(\.key))
      next = index + 1
    }
    return keys
  }
}

extension Hypercore {
  /// The base that a program of this store has marked the log with.
  func baseKey() throws -> Fixed32? { try userData(UserDataKey.referrer).flatMap { Fixed32($0) } }
}
