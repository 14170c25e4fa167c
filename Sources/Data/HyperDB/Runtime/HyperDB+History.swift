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
    of name: String, _ query: Value, before end: UInt64, limit: Int, reading blockCount: Int
  ) throws -> (changes: [ChangeIterator.Change], end: UInt64) {
    try bee.log.reading {
      guard let position = schema.collection(name) else { throw DatabaseError.unknownCollection(name) }
      let plan = schema.collections[position]
      let key = try plan.key.encode(query: query)
      let view = try readable()
      var end = end
      if end >= view.version { end = try view.get(key).map { $0.sequence + 1 } ?? view.version }
      var changes: [ChangeIterator.Change] = []
      var blocks = try view.history(Bounds(lt: Int64(end)), reverse: true, limit: blockCount)
      while changes.count < limit, let block = try blocks.next() {
        end = block.entry.sequence
        guard block.entry.key == key else { continue }
        let value = try block.entry.value.map { Value.object(try plan.decode(key: key, value: $0).record) }
        changes.append(
          .init(
            kind: value == nil ? .delete : .insert, sequence: end, collection: name,
            value: try value ?? plan.decode(key: key)))
      }
      // Block 0 is the header of the log.
      return (changes, end > 1 ? end : 0)
    }
  }
}
