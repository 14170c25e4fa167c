import ByteCoding
package import Registry
import RegistryNode

/// The deletions that come back from the trash together, and the model that gets them.
///
/// A deletion records only a name, and a name can have been that of several models in turn. So the plan finds the
/// present name of the deleted versions' model, and leaves the deletions of other models in the trash.
package struct Undeletion {
  package enum Obstacle: Error {
    /// The name was taken again, and no parent connects the deleted versions with a present model.
    case unclearOrigin(name: String)
    /// A whole model cannot come back, because another model has the name.
    case nameTaken(String)
    /// Single versions cannot come back, because no model has the name.
    /// - Parameter deletedModel: the `NAME@ID` under which the trash has their model.
    case noModel(String, deletedModel: String?)
  }

  /// The name of the model that gets the versions.
  package let target: String
  package let items: [TrashItem]

  /// - Parameters:
  ///   - deletions: those that the user's words match, the newest first; at least one.
  ///   - newName: the target, if the user has chosen one.
  ///   - checkTarget: runs before anything about the target is read or told.
  package init(
    of deletions: [TrashItem], as newName: String?, in signed: SignedRegistry,
    checkTarget: (String) throws -> Void = { _ in }
  ) throws {
    let (target, own) = try newName.map { ($0, deletions) } ?? Self.origin(of: deletions, signed)
    if let excess = target.isEmpty ? "name is empty" : RegistryMethod.excess("name", target) {
      throw ModelFailure.badName(flaw: excess)
    }
    try checkTarget(target)
    (self.target, items) = (target, try Self.choose(own, for: target, signed))
  }

  /// - Returns: the items that are back. An item stays in the trash if the model has one of its refs by now.
  package func carryOut(with access: RegistryAccess) throws -> [TrashItem] {
    let isBack = try access.carryOut(
      each: items.map { .undelete(name: $0.name, time: $0.time, newName: target) }, "the undeletion")
    return zip(items, isBack).filter(\.1).map(\.0)
  }

  /// The present name of the model from which the newest deletion was taken, and the deletions that may be of that model.
  private static func origin(of all: [TrashItem], _ signed: SignedRegistry) throws -> (String, [TrashItem]) {
    let name = all[0].name
    let moved = try signed.notes.newName(of: name).flatMap { try signed.entries.get($0) == nil ? nil : $0 }
    guard try signed.entries.get(name) != nil else {
      return (all.contains(where: \.isWholeModel) ? name : moved ?? name, all)
    }
    guard !all[0].isWholeModel, try moved != nil || signed.hasBegunAgain(name, after: all[0].time) else {
      return (name, all)
    }
    for candidate in [name] + [moved].compactMap(\.self) {
      let family = try signed.family(of: candidate, alsoDeletedFrom: name)
      let own = try all.prefix { !$0.isWholeModel }.filter { try !signed.links(of: $0.place).isDisjoint(with: family) }
      if own.first == all[0] { return (candidate, own) }
    }
    throw Obstacle.unclearOrigin(name: name)
  }

  /// The deletions of one model. The deletion of a whole model came after those of its single versions.
  private static func choose(_ all: [TrashItem], for target: String, _ signed: SignedRegistry) throws -> [TrashItem] {
    if try signed.entries.get(target) != nil {
      guard all[0].isWholeModel else { return Array(all.prefix { !$0.isWholeModel }) }
      throw Obstacle.nameTaken(target)
    }
    guard let first = all.firstIndex(where: \.isWholeModel) else {
      let face = try signed.notes.trash(of: all[0].name).first(where: \.isWholeModel).flatMap(signed.face)
      throw Obstacle.noModel(target, deletedModel: face.map { "\(all[0].name)@\($0.id.short)" })
    }
    // What a rule has taken was not deleted by mistake, and would come back with tags that keep it for good.
    if try [target, all[first].name].contains(where: signed.hasRule) { return [all[first]] }
    var items = [all[first]]
    var oldest = try signed.history(of: all[first].place).last
    for item in all[(first + 1)...].prefix(while: { !$0.isWholeModel }) {
      // Versions that were deleted before the model began are of an earlier model, which has since been renamed.
      if let oldest, oldest.parent == nil, oldest.time > item.time { break }
      items.append(item)
      if let other = try signed.history(of: item.place).last, other.time < oldest?.time ?? .max { oldest = other }
    }
    return items
  }
}

extension SignedRegistry {
  /// Whether a model has undeleted versions that a tag keeps from its retention rule.
  package func hasTagsAgainstRule(_ name: String) throws -> Bool {
    try hasRule(for: name) && !notes.refs(of: name, beginning: RetentionRule.tagPrefix).isEmpty
  }

  /// Whether a model of this name was deleted or created later.
  fileprivate func hasBegunAgain(_ name: String, after time: UInt64) throws -> Bool {
    let later = try notes.trash(of: name).filter { $0.time > time }
    return try later.contains(where: \.isWholeModel)
      || ([name] + later.map(\.place)).contains { try history(of: $0).contains { $0.parent == nil && $0.time > time } }
  }

  /// The versions of a model or of a place in the trash, and their parents.
  fileprivate func links(of name: String) throws -> Set<VersionID> {
    Set(try history(of: name).flatMap { [$0.id, $0.parent ?? $0.id] })
  }

  /// The versions that parents connect with those of a model, by way of the trash of all its names and of one more.
  fileprivate func family(of model: String, alsoDeletedFrom name: String) throws -> Set<VersionID> {
    let names = try Set([model, name] + notes.formerNames(of: model))
    var rest = try names.flatMap { try notes.trash(of: $0) }.map { try links(of: $0.place) }
    var family = try links(of: model)
    while let index = rest.firstIndex(where: { !$0.isDisjoint(with: family) }) {
      family.formUnion(rest.remove(at: index))
    }
    return family
  }

  fileprivate func hasRule(for name: String) throws -> Bool {
    (try SettingTable(notes.bee).retention().items() as [RetentionRule]).rule(for: name) != nil
  }
}
