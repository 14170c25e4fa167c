import Basics
import ByteCoding
import CompactEncoding
import Definitions
package import HyperDB
package import Hyperbee
import Hypercore
import IndexEncoder
package import JSON

/// Shows the notes about versions, branches and tags as changes of two collections, for those who follow a registry.
package enum ModelChanges {
  private static let (versions, refs) = ("@registry/version", "@registry/ref")
  private static let fields = ["name", "ref", "id", "before", "tag", "parent", "time", "author", "message"]

  /// The value of such a change; nil for the change of a record.
  package static func json(of change: ChangeIterator.Change) -> JSON? {
    guard change.collection == versions || change.collection == refs else { return nil }
    let members = fields.compactMap { name -> (String, JSON)? in
      switch change.value[name] {
      case .string(let text): (name, .string(text))
      case .bool(let flag): (name, .bool(flag))
      default: nil
      }
    }
    return .object(JSONObject(members))
  }

  fileprivate static func change(
    _ block: HistoryIterator.Change, in bee: Hyperbee, cut: Cut, of model: String?
  ) throws -> ChangeIterator.Change? {
    let entry = block.entry
    guard entry.key.starts(with: VersionTable.range.gt ?? []),
      let (name, subject) = VersionTable.subject(of: entry.key),
      !TrashItem.isPlace(name), model?.isExactly(name) != false
    else { return nil }
    // Each note is an append of its own, so a state ends before it.
    func before() throws -> [UInt8]? {
      try cut.lacks(stateAt: entry.sequence) ? nil : bee.at(entry.sequence).get(entry.key)?.value
    }
    func text(_ id: VersionID?) -> Value { id.map { .string("\($0)") } ?? .null }
    var fields: [(String, Value)] = [("name", .string(name))]
    let (collection, old): (String, [UInt8]?)
    switch subject {
    case .version(let id):
      (collection, old) = (versions, try before())
      fields.append(("id", text(id)))
      guard let version = entry.value.flatMap({ try? ModelVersion(decoding: $0) }) else { break }
      fields += [
        ("parent", text(version.parent)), ("time", .string(timeText(milliseconds: version.time))),
        ("author", .string(version.author)), ("message", .string(version.message)),
      ]
    case .ref(let ref):
      (collection, old) = (refs, try before())
      let (was, now) = (old.flatMap { VersionTable.Ref(ref, $0) }, entry.value.flatMap { VersionTable.Ref(ref, $0) })
      fields += [
        ("ref", .string(ref)), ("id", text(now?.id)), ("before", text(was?.id)),
        ("tag", (now ?? was).map { .bool($0.isTag) } ?? .null),
      ]
    case .standing, .deletion: return nil
    }
    // A `rewrite` has changed nothing.
    if block.kind == .put, old == entry.value { return nil }
    return ChangeIterator.Change(
      kind: block.kind == .put ? .insert : .delete, sequence: entry.sequence, collection: collection,
      value: .object(fields))
  }
}

extension ChangeIterator.Extras {
  /// Adds the changes of versions, branches and tags: of all models, or of one.
  package mutating func addVersions(in bee: Hyperbee, of model: String? = nil) {
    other = { [cut = past?.cut ?? .none] in try ModelChanges.change($0, in: bee, cut: cut, of: model) }
  }
}
