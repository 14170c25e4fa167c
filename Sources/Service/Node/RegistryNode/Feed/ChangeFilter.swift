import CompactEncoding
package import Definitions
import HyperDB
import Registry
package import SchemaJSON

/// The changes that a follower wants.
package struct ChangeFilter: Sendable {
  let withVersions: Bool
  private let collection: RecordCollection?
  private let prefix: String

  /// - Parameters:
  ///   - collection: the collection to follow; nil for all collections.
  ///   - prefix: what the first field of a record's key must begin with; for a change of versions, the model's name.
  package init(_ collection: RecordCollection?, prefix: String?, withVersions: Bool = false) throws(FormError) {
    (self.collection, self.prefix, self.withVersions) = (collection, prefix ?? "", withVersions)
    guard !self.prefix.isEmpty else { return }
    guard let collection else { throw FormError("a prefix can be used only together with a collection") }
    guard collection.key.first?.holdsStrings == true else {
      throw FormError(
        "cannot filter the collection \(collection.name) by a prefix, "
          + "because the first field of its key is not a string")
    }
  }

  /// Whether a collection that was dropped had the name that the follower wants.
  func wanted(_ dropped: RecordCollection) -> Bool { collection.map { dropped.name.hasPrefix($0.name + "~") } ?? true }

  /// The filter for the collection that has the name now, which may have another key.
  func following(_ definition: Definition?) throws(FormError) -> ChangeFilter {
    guard let collection, let now = definition?.collection(collection.fullName), now.id != collection.id else {
      return self
    }
    return try ChangeFilter(now, prefix: prefix, withVersions: withVersions)
  }

  func wants(_ change: ChangeIterator.Change) -> Bool {
    guard let collection else { return true }
    let isRecord = change.collection.isExactly(collection.fullName)
    guard isRecord || withVersions && ModelChanges.json(of: change) != nil else { return false }
    let key = isRecord ? collection.key.first?.value(in: change.value) : change.value["name"]
    return (key?.string ?? "").utf8.starts(with: prefix.utf8)
  }
}
