import ByteCoding
import Definitions

/// Tells to which model each deletion in the trash belongs now (docs/reference/models.md, "The trash").
///
/// A deletion records only the name that its model had. The model may since have been renamed or deleted, and another
/// model may have taken the name. So single versions belong to the model with which parents connect them, directly or
/// by way of other versions in the trash.
///
/// If the versions in between are gone, as after a squash, only names are left. A guess by names never leads away from the
/// recorded name, since a wrong guess would hand the versions to another team, which could read or purge them.
package final class TrashOwners {
  package enum Owner: Hashable {
    case model(String)
    /// A model that is in the trash as a whole.
    case deleted(TrashItem)
    /// - Parameter candidates: the names of the models that may own the versions.
    case unclear(candidates: [String])
  }

  package struct Deletion {
    package let item: TrashItem
    package let owner: Owner
    /// Whether the recorded name leads to the owner. If only parents do, the link may come from a single version that an
    /// operator has given to another team.
    fileprivate var isLinkedByName = true
    /// Whether no parent leads to the owner, and the owner is not known to have had the name at the time, either.
    fileprivate var isGuess = false

    /// Whether the deletion cannot be of a model with another name than this.
    package func isSurely(of name: String) -> Bool { isLinkedByName && !isGuess && self.name.isExactly(name) }

    /// The model's present or last name; for an unclear owner, the recorded name.
    package var name: String { if case .unclear = owner { item.name } else { owner.names[0] } }
    /// The names for which a caller needs a permission, to see the deletion or to change it.
    package var names: [String] {
      [name] + (owner.names + (isLinkedByName ? [] : [item.name])).filter { !$0.isExactly(name) }
    }
  }

  private typealias History = [(id: VersionID, time: UInt64, parent: VersionID?)]

  private let notes: VersionTable
  /// By the name of a model, or by a place in the trash.
  private var histories: [ExactText: (versions: History, links: Set<VersionID>)] = [:]
  /// By recorded name; nil stands for the whole trash, here and in `families`.
  private var items: [ExactText?: [TrashItem]] = [:]
  private var families: [ExactText?: Families] = [:]
  private var allOwners: [Owner]?
  /// By recorded name and place.
  private var oldestVersions: [[ExactText]: History.Element?] = [:]

  package init(_ notes: VersionTable) { self.notes = notes }

  /// The deletions that pass a test, the newest first.
  package func deletions(where isWanted: (TrashItem) throws -> Bool = { _ in true }) throws -> [Deletion] {
    try trash(of: nil).filter(isWanted).map(deletion)
  }

  package func deletion(_ item: TrashItem) throws -> Deletion {
    if item.isWholeModel { return Deletion(item: item, owner: .deleted(item)) }
    let wholes = try trash(of: item.name).filter { $0.isWholeModel && $0.time >= item.time }
    let holders = wholes.reversed().map(Owner.deleted) + [.model(item.name)]
    let moved = try notes.newName(of: item.name).flatMap { name in
      try TrashItem.isPlace(name) ? notes.trashItem(at: name).map(Owner.deleted) : .model(name)
    }
    let near = holders + [moved].compactMap(\.self)
    // The search widens step by step, since the last step reads every version of the registry.
    let found =
      try first(of: near, linkedWith: history(item.place).links)
      ?? first(of: near, linkedWith: family(of: item, among: item.name))
      ?? first(of: near + everyOwner(), linkedWith: family(of: item, among: nil))
    if let found { return Deletion(item: item, owner: found, isLinkedByName: near.contains(found)) }
    let candidates = try [holders[0], moved].compactMap(\.self).filter { try mayHaveHad(item, $0) }
    let isRecordedHolder = Set(candidates) == [holders[0]]
    let isOlder = try oldestVersion(of: holders[0], deletedAs: item.name).map { $0.time <= item.time } == true
    return Deletion(
      item: item, owner: isRecordedHolder ? holders[0] : .unclear(candidates: candidates.flatMap(\.names)),
      isGuess: !isRecordedHolder || !isOlder)
  }

  private func first(of owners: [Owner], linkedWith ids: Set<VersionID>) throws -> Owner? {
    try owners.first { try !history($0.place).links.isDisjoint(with: ids) }
  }

  /// Whether a model exists, and is not known to have begun after a deletion.
  private func mayHaveHad(_ item: TrashItem, _ owner: Owner) throws -> Bool {
    guard let oldest = try oldestVersion(of: owner, deletedAs: item.name) else { return false }
    return oldest.parent != nil || oldest.time <= item.time
  }

  // MARK: What is read only once

  /// The oldest version of a model, including its single versions in the trash that have a recorded name.
  private func oldestVersion(of owner: Owner, deletedAs name: String) throws -> History.Element? {
    let key = [ExactText(name), ExactText(owner.place)]
    if let known = oldestVersions[key] { return known }
    let (own, links) = try history(owner.place)
    let thinned = try trash(of: name).filter {
      try !$0.isWholeModel && !family(of: $0, among: nil).isDisjoint(with: links)
    }
    let oldest = try (own + thinned.flatMap { try history($0.place).versions }).min { $0.time < $1.time }
    oldestVersions[key] = .some(oldest)
    return oldest
  }

  /// The finished versions of a model or of a place, and the ids of those versions and of their parents.
  private func history(_ place: String) throws -> (versions: History, links: Set<VersionID>) {
    if let known = histories[ExactText(place)] { return known }
    let versions = try notes.history(of: place)
    let found = (versions, Set(versions.flatMap { [$0.id, $0.parent ?? $0.id] }))
    histories[ExactText(place)] = found
    return found
  }

  private func trash(of name: String?) throws -> [TrashItem] {
    let key = name.map { ExactText($0) }
    if items[key] == nil { items[key] = try notes.trash(of: name) }
    return items[key] ?? []
  }

  /// The ids that parents connect with a deletion, by way of the single versions of one recorded name, or of all names.
  private func family(of item: TrashItem, among name: String?) throws -> Set<VersionID> {
    let key = name.map { ExactText($0) }
    if families[key] == nil {
      families[key] = Families(try trash(of: name).filter { !$0.isWholeModel }.map { try history($0.place).links })
    }
    return try history(item.place).links.first.flatMap { families[key]?[$0] } ?? []
  }

  private func everyOwner() throws -> [Owner] {
    if let allOwners { return allOwners }
    var (owners, last) = ([Owner](), String?.none)
    while let name = try notes.name(after: last) {
      if !TrashItem.isPlace(name) { owners.append(.model(name)) }
      last = name
    }
    owners += try trash(of: nil).filter(\.isWholeModel).map(Owner.deleted)
    allOwners = owners
    return owners
  }
}

extension TrashOwners.Owner {
  fileprivate var names: [String] {
    switch self {
    case .model(let name): [name]
    case .deleted(let item): [item.name]
    case .unclear(let candidates): candidates
    }
  }

  /// The name under which the table has the owner's versions; empty for an unclear owner.
  fileprivate var place: String {
    switch self {
    case .model(let name): name
    case .deleted(let item): item.place
    case .unclear: ""
    }
  }
}

/// Sets of ids, joined where they overlap.
private struct Families {
  private var sets: [Set<VersionID>] = []
  private var indices: [VersionID: Int] = [:]

  init(_ groups: [Set<VersionID>]) {
    var groupsByID: [VersionID: [Int]] = [:]
    for (index, group) in groups.enumerated() { for id in group { groupsByID[id, default: []].append(index) } }
    for group in groups {
      var (family, open) = (Set<VersionID>(), Array(group))
      while let id = open.popLast() {
        guard let others = groupsByID.removeValue(forKey: id) else { continue }
        family.insert(id)
        indices[id] = sets.count
        open += others.flatMap { groups[$0] }
      }
      sets.append(family)
    }
  }

  subscript(id: VersionID) -> Set<VersionID>? { indices[id].map { sets[$0] } }
}
