package import AutobaseOrder
package import ByteCoding
import Hyperbee
package import Hypercore

/// The order of a base whose copy has gaps.
///
/// A member that has joined by a fast-forward, or has compacted, lacks the beginning of the writers' logs and of the system
/// core, and so does each copy that is taken from that member. Such an order begins where that of the member would begin:
/// see ``OrderStart``. The system core tells the indexers from there on, so the program of the base need not be known.
package struct CopiedOrder {
  /// The log of a writer.
  package struct Log {
    let key: Fixed32
    let plain: any ReadableLog
    let stored: Hypercore

    /// - Parameter plain: the same log with decrypted blocks.
    package init(_ stored: Hypercore, plain: any ReadableLog) {
      key = stored.key
      self.plain = plain
      self.stored = stored
    }
  }

  /// The length of the system core at the state after which the places count; 0 for the beginning of the base.
  package private(set) var systemLength: UInt64 = 0
  private let system: CopiedSystem
  private let info: SystemInfo
  private let logs: [Log]

  /// Nil if the copy of the system core ends within a state.
  ///
  /// - Throws: `LogError.blockNotAvailable` if the copy lacks a record that even the newest state needs.
  package init?(_ system: CopiedSystem, _ logs: [Log]) throws {
    guard let info = try system.info() else { return nil }
    self.system = system
    self.info = info
    self.logs = logs
    let search = try OrderStart(
      Hyperbee(system.log), end: system.log.length, info, logs.map(\.key),
      messages: { Self.messages(of: $0, in: logs) },
      firstStored: { key, end in
        try logs.first { $0.key == key }.map { try StoredWriterLog($0.stored).firstStored(below: end) } ?? end
      })
    let (start, _) = try search.find { try begin(at: $0) }
    systemLength = start.systemLength
  }

  /// Counts the places from another state, one that the indexers have signed.
  package mutating func move(to start: SignedStart) { systemLength = start.ordered.system.length }

  /// The writers that are left out, since the copy lacks the record that says how much of their logs is final at the start.
  package func unplacedWriters() throws -> [Fixed32] {
    try logs.filter { try $0.plain.length > 0 && system.member($0.key, at: systemLength) == nil }.map(\.key)
  }

  package func history(keptBytes: Int) throws -> OrderHistory { try OrderHistory(input(), keptBytes: keptBytes) }

  package func outline() throws -> OrderOutline { try OrderOutline(input()) }

  private func input() throws -> OrderWalk.Input {
    let (start, epochs) = try begin(at: systemLength)
    let unplaced = try unplacedWriters()
    let keys = logs.filter { $0.plain.length > 0 && !unplaced.contains($0.key) }.map(\.key)
    let bee = Hyperbee(system.log)
    return OrderWalk.Input(
      keys, epochs, from: start, length: { try SystemView.member($0, at: start.systemLength, bee)?.length ?? 0 },
      source: { [logs] in Self.messages(of: $0, in: logs) })
  }

  private func begin(at length: UInt64) throws -> (start: GraphStart, epochs: [IndexerEpoch]) {
    let bee = Hyperbee(system.log)
    guard let first = try length == 0 ? SystemInfo() : SystemView.info(at: length, bee) else {
      throw AutobaseError.corrupt(
        "the system log is damaged: at length \(length), it does not end with a summary of the base's state")
    }
    let epochs = try IndexerEpoch.list(bee, length: system.log.length, info, from: length, bootstrap: system.baseKey)
    return (try GraphStart(bee, at: length, first, indexers: first.members == 0 ? [system.baseKey] : nil), epochs)
  }

  private static func messages(of writer: Fixed32, in logs: [Log]) -> any MessageSource {
    PlainMessages(log: logs.first { $0.key == writer }?.plain ?? MemoryLog())
  }
}
