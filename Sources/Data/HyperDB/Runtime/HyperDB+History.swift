package import CompactEncoding
import Hyperbee
import Hypercore
import IndexEncoder

extension HyperDB {
  /// The changes of one record, the newest first.
  ///
  /// The last change of a stored record is found at once. To find earlier ones and deletions, all blocks must be read.
  ///
  /// - Parameters:
  ///   - name: the collection.
  ///   - query: the key of the record.
  ///   - end: only changes before this block.
  ///   - limit: the maximum number of changes.
  ///   - blockCount: the maximum number of blocks to read.
  /// - Returns: the changes, and the block before which to continue; 0 at the end.
  package func changes(
    of name: String, _ query: Value, before end: UInt64, limit: Int, reading blockCount: Int,
    _ extras: ChangeIterator.Extras = .init()
  ) throws -> (changes: [ChangeIterator.Change], end: UInt64) {
    try bee.log.reading {
      guard let position = schema.collection(name) else { throw DatabaseError.unknownCollection(name) }
      let plan = schema.collections[position]
      let key = try plan.key.encode(query: query)
      let view = try readable()
      var end = end
      if end >= view.version {
        end = try (extras.other == nil ? view.get(key) : nil).map { $0.sequence + 1 } ?? view.version
      }
      // Block 0 is the header of the log. Before a cut, only a record's last change is left.
      let first = extras.other == nil ? max(1, min(extras.past?.cut.start ?? 0, max(end, 1) - 1)) : 1
      let start = max(first, end - min(end, UInt64(blockCount)))
      var changes: [ChangeIterator.Change] = []
      var blocks = try view.history(Bounds(gte: Int64(start), lt: Int64(end)), reverse: true)
      blocks.past = extras.past
      while changes.count < limit {
        guard let block = try blocks.next() else {
          end = start
          break
        }
        end = block.entry.sequence
        if let other = try extras.other?(block) { changes.append(other) }
        guard block.entry.key == key else { continue }
        let value = try block.entry.value.map { Value.object(try plan.decode(key: key, value: $0).record) }
        changes.append(
          .init(
            kind: value == nil ? .delete : .insert, sequence: end, collection: name,
            value: try value ?? plan.decode(key: key)))
      }
      return (changes, end > first ? end : 0)
    }
  }
}
