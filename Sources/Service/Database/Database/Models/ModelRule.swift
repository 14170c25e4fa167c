import ByteCoding
import CompactEncoding
package import Definitions
import HyperDB
import Hyperbee

/// Applies the operations about versions to the view of the registry (docs/reference/formats/models.md §3).
package struct ModelRule {
  private let view: DatabaseView
  private let notes: VersionTable

  package init(_ view: DatabaseView) { (self.view, notes) = (view, VersionTable(view.bee)) }

  /// - Throws: ``WriteRefusal``, and errors of the log.
  package func check(_ operation: ModelOperation) throws {
    func refusal(_ position: Int, _ cause: String) -> WriteRefusal {
      WriteRefusal(.conditionFailed, "\(position)", because: cause)
    }
    switch operation {
    case .putVersion, .noteCopies, .asSeen, .emptyTrash, .showMain, .redirect: break
    case .moveRefs(let name, let moves):
      for (position, move) in moves.enumerated() {
        if let cause = try obstacle(to: move, name) { throw refusal(position, cause) }
      }
    case .deleteVersion(let name, let id):
      guard let branch = try notes.refs(of: name).first(where: { $0.id == id && !$0.isTag }) else { return }
      throw refusal(0, "the branch \(branch.name) points to this version")
    case .renameModel(let name, let newName):
      if try entry(name) == nil { throw refusal(0, "there is no entry \(name)") }
      if try entry(newName) != nil || notes.has(newName) { throw refusal(1, "the model \(newName) already exists") }
    case .undelete(let name, let time, let newName):
      guard let item = try notes.trashItem(name, time: time) else { throw refusal(0, "\(name) is not in the trash") }
      guard !TrashItem.isPlace(newName), try item.isWholeModel == (entry(newName) == nil) else {
        throw refusal(1, "there \(item.isWholeModel ? "already is a" : "is no") model \(newName)")
      }
      for ref in try notes.refs(of: TrashItem.place(name, time)) where try notes.ref(newName, ref.name) != nil {
        throw refusal(2, "the model \(newName) now has another branch or tag named \(ref.name)")
      }
    }
  }

  private func obstacle(to move: ModelOperation.Move, _ name: String) throws -> String? {
    let present = try notes.ref(name, move.ref)
    if present?.id != move.expected { return "the branch or tag \(move.ref) has changed" }
    if move.ref.isExactly(ModelOperation.main), move.isTag || move.target == nil {
      return "the branch main cannot be deleted or turned into a tag"
    }
    guard let target = move.target else { return nil }
    if try notes.standing(name, target) == nil { return "\(name) has no version \(target.short)" }
    return present != nil && (present?.isTag == true || move.isTag)
      ? "\(move.ref) already exists; a tag cannot be moved, and cannot replace a branch" : nil
  }

  /// - Parameter writer: the log that has the operation.
  func apply(_ operation: ModelOperation, from writer: Fixed32?) throws {
    try check(operation)
    switch operation {
    case .putVersion(let name, let version):
      let id = VersionID(of: version)
      guard try notes.standing(name, id) == nil else { return }
      try set(name, .version(id), version)
      try set(name, .standing(id), VersionTable.Standing().encoded())
    case .moveRefs(let name, let moves): for move in moves { try apply(move, name) }
    case .deleteVersion(let name, let id):
      for tag in try notes.refs(of: name) where tag.id == id { try set(name, .ref(tag.name), nil) }
      for subject in [VersionTable.Subject.standing(id), .version(id)] { try set(name, subject, nil) }
    case .renameModel(let name, let newName): try rename(name, to: newName)
    case .asSeen: break  // ``DatabaseRule`` opens it.
    case .undelete(let name, let time, let newName):
      guard let item = try notes.trashItem(name, time: time) else { return }
      try set(TrashItem.place(name, time), .deletion, nil)
      try moveNotes(of: TrashItem.place(name, time), to: newName)
      guard item.isWholeModel, case let old = try collection().record(decoding: item.entry) else { return }
      try put(old, name: newName, drive: old["driveKey"])
    case .emptyTrash(let name, let time): try forget(TrashItem.place(name, time))
    case .showMain(let name, let id, let drive):
      guard try notes.ref(name, ModelOperation.main)?.id == id, let old = try entry(name),
        let own = try notes.value(name, .version(id))?.prefix(32), old["driveKey"] == .bytes(Array(own))
      else { return }
      try put(old, name: name, drive: .bytes(drive.bytes))
      try view.bee.put(VersionTable.key(ofFixedList: drive), [])
    case .redirect(let name, let newName, let formerNames): try redirect(name, to: newName, formerNames)
    case .noteCopies(let copies):
      guard let writer else { throw CannotApply.schema("a note about copies must be applied with its log entry") }
      for copy in copies {
        try change(copy.name, copy.id) { standing in
          let others = standing.holders.filter { $0 != writer }
          if copy.isHeld { standing.holders = (others + [writer]).sorted(by: <) }
          if !copy.isHeld, others.count >= copy.least { standing.holders = others }
        }
      }
    }
  }

  /// Also refuses to delete a version, or to rename a model, if that would take later work along.
  package func check(_ operation: ModelOperation, as seen: AsSeen) throws {
    guard try removal(by: operation, seen).meetsLaterWork else { return try check(operation) }
    throw WriteRefusal(.conditionFailed, "0", because: "the model has changed")
  }

  func apply(_ operation: ModelOperation, as seen: AsSeen) throws {
    try check(operation, as: seen)
    guard case .renameModel(let name, let newName) = operation else {
      return try carryOut(removal(by: operation, seen), seen, entry: nil)
    }
    try rename(name, to: newName)
    // Another model may take this name, so no former one may lead through it.
    for key in try notes.formerKeys(of: name) + [VersionTable.key(ofMoved: name)] {
      try view.bee.put(key, Array(newName.utf8))
    }
  }

  private func redirect(_ name: String, to newName: String, _ formerNames: [String]) throws {
    func exists(_ name: String) throws -> Bool { try entry(name) != nil || notes.value(name, .deletion) != nil }
    guard try !exists(name), case let isKept = try exists(newName) else { return }
    for key in try notes.formerKeys(of: name) {
      if isKept { try view.bee.put(key, Array(newName.utf8)) } else { try view.bee.delete(key) }
    }
    for former in formerNames where try isKept && notes.newName(of: former) == nil {
      try view.bee.put(VersionTable.key(ofMoved: former), Array(newName.utf8))
    }
  }

  private func removal(by operation: ModelOperation, _ seen: AsSeen) throws -> Removal {
    let version: VersionID? = if case .deleteVersion(_, let id) = operation { id } else { nil }
    return try Removal(of: operation.names[0], version: version, seen, in: notes)
  }

  /// - Parameter entry: the one that was deleted with the versions.
  func carryOut(_ removal: Removal, _ seen: AsSeen, entry: Value?) throws {
    let record = try entry.map { try collection().bytes($0) } ?? []
    let item = TrashItem(name: removal.name, time: seen.time, expiry: seen.expiry, entry: record)
    let isKept = seen.expiry > 0 && removal.isWorthKeeping
    for subject in removal.subjects {
      if isKept { try set(item.place, subject, notes.value(removal.name, subject)) }
      try set(removal.name, subject, nil)
    }
    if isKept { try set(item.place, .deletion, item.encoded()) }
    guard entry != nil else { return }
    for key in try notes.formerKeys(of: removal.name) { try view.bee.delete(key) }
    // The name was used again.
    if try notes.newName(of: removal.name) != nil { try view.bee.delete(VersionTable.key(ofMoved: removal.name)) }
  }

  /// Deletes what belongs to an entry that was deleted.
  func forget(_ name: String) throws {
    // One by one, since the versions of a model need not fit into memory together.
    while let note = try notes.notes(of: name, limit: 1).first { try set(name, note.subject, nil) }
  }

  private func apply(_ move: ModelOperation.Move, _ name: String) throws {
    try set(name, .ref(move.ref), move.target.map { $0.bytes + [move.isTag ? 1 : 0] })
    guard let id = move.target else { return }
    try change(name, id) { $0.isFinished = true }
    let old = try entry(name)
    guard old == nil || move.ref.isExactly(ModelOperation.main), let version = try notes.value(name, .version(id))
    else {
      return
    }
    let owner = name.utf8.firstIndex(of: UInt8(ascii: "/")).map { String(decoding: name.utf8[..<$0], as: UTF8.self) }
    let new = Value.object([("type", .string("model")), ("owner", owner.map { .string($0) } ?? .null)])
    try put(old ?? new, name: name, drive: .bytes(Array(version.prefix(32))))
  }

  private func moveNotes(of name: String, to newName: String) throws {
    while let note = try notes.notes(of: name, limit: 1).first {
      try set(newName, note.subject, note.value)
      try set(name, note.subject, nil)
    }
  }

  private func rename(_ name: String, to newName: String) throws {
    try moveNotes(of: name, to: newName)
    guard let old = try entry(name) else { return }
    try view.database().delete(Self.entries, old)
    try view.database().flush()
    try put(old, name: newName, drive: old["driveKey"])
  }

  // MARK: Notes and entries

  private static let entries = "@registry/entry"

  private func collection() throws -> RecordCollection { try view.definition().collections[0] }

  private func entry(_ name: String) throws -> Value? {
    try view.database().get(Self.entries, .object([("name", .string(name))]))
  }

  private func put(_ old: Value, name: String, drive: Value) throws {
    let others = ["type", "description", "owner"].map { ($0, old[$0]) }
    try view.database().insert(Self.entries, .object([("name", .string(name)), ("driveKey", drive)] + others))
    try view.database().flush()
  }

  private func change(_ name: String, _ id: VersionID, _ body: (inout VersionTable.Standing) -> Void) throws {
    guard var standing = try notes.standing(name, id) else { return }
    body(&standing)
    try set(name, .standing(id), standing.encoded())
  }

  private func set(_ name: String, _ subject: VersionTable.Subject, _ value: [UInt8]?) throws {
    guard try notes.value(name, subject) != value else { return }
    let key = VersionTable.key(name, subject)
    if let value { try view.bee.put(key, value) } else { try view.bee.delete(key) }
  }
}
