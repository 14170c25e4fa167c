package import ByteCoding

/// The readers of all writers whose logs are added to a graph.
package struct ReaderSet {
  private var readers: [Fixed32: WriterReader] = [:]
  /// The writers' keys, in the order in which the readers were opened.
  package private(set) var keys: [Fixed32] = []

  package init() {}

  package subscript(key: Fixed32) -> WriterReader? { readers[key] }

  /// All readers, in the order in which they were opened.
  package var all: [WriterReader] { keys.compactMap { readers[$0] } }

  package mutating func insert(_ reader: WriterReader) {
    readers[reader.key] = reader
    keys.append(reader.key)
  }

  package mutating func remove(_ removed: Set<Fixed32>) {
    guard !removed.isEmpty else { return }
    for key in removed { readers[key] = nil }
    keys.removeAll { removed.contains($0) }
  }
}

extension ReaderSet {
  /// Adds all nodes whose references are available, up to about `limit`; returns the number of added nodes.
  ///
  /// A reader that waits for another writer is tried again only after that writer got new nodes. So the work is
  /// proportional to the number of nodes and references.
  ///
  /// - Parameter open: returns the reader for a key; it must insert a new reader into this set.
  package static func load(
    _ ready: [Fixed32], into linearizer: Linearizer, limit: Int, intake: Intake = Intake(),
    known: () -> [Fixed32], open: (Fixed32) throws -> WriterReader
  ) throws -> Int {
    var ready = try ready.map { try open($0) }
    var waitedFor: [WriterReader] = []
    defer { for reader in waitedFor { reader.waiters.removeAll() } }
    var taken = 0
    while let reader = ready.popLast(), taken < limit {
      let before = taken
      loading: while taken < limit, reader.isWanted(intake) {
        let count = known().count
        let outcome = try reader.loadBatch(into: linearizer, open: open)
        let keys = known()
        if keys.count > count { ready += try keys[count...].map { try open($0) } }
        switch outcome {
        case .added(let nodes): taken += nodes
        case .waits(let head, let other):
          // Another writer has seen this length, so the reader must stay open until these nodes arrive.
          other.announcedLength = max(other.announcedLength, head.length)
          // Two sites that were cut off together refer to each other, and must not lift each other's limit.
          if intake.limits[reader.key] == nil || intake.limits[other.key] == nil
            || reader.window.length < reader.neededLength
          {
            if !other.isWanted(intake) || intake.limits[other.key] != nil && other.neededLength < head.length {
              ready.append(other)
            }
            other.neededLength = max(other.neededLength, head.length)
          }
          if other.waiters.isEmpty { waitedFor.append(other) }
          other.waiters.append(reader)
          break loading
        case .exhausted: break loading
        }
      }
      if taken > before, !reader.waiters.isEmpty {
        ready += reader.waiters
        reader.waiters.removeAll(keepingCapacity: true)
      }
    }
    return taken
  }
}
