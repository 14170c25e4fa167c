import ByteCoding
package import Registry
import RegistryNode

/// The deletions that come back from the trash together, and the model that gets them.
///
/// A name can have been that of several models in turn, so the plan takes only the deletions of one ``TrashOwners/Owner``.
package struct Undeletion {
  package enum Obstacle: Error {
    /// The name was taken again, and no parent connects the deleted versions with a present model.
    case unclearOrigin(name: String)
    /// A whole model cannot come back, because another model has the name.
    case nameTaken(String)
    /// Single versions cannot come back, because no model has the name.
    /// - Parameter deletedModel: how to name their model, if the trash has it.
    case noModel(String, deletedModel: TrashAddress?)
  }

  /// The name of the model that gets the versions.
  package let target: String
  package let deletions: [TrashOwners.Deletion]

  /// - Parameters:
  ///   - all: the deletions that the user's words match, the newest first; at least one.
  ///   - newName: the target, if the user has chosen one.
  ///   - checkTarget: runs before anything about the target is told.
  package init(
    of all: [TrashOwners.Deletion], as newName: String?, in signed: SignedRegistry,
    checkTarget: (String) throws -> Void = { _ in }
  ) throws {
    target = newName ?? all[0].name
    if let excess = target.isEmpty ? "name is empty" : RegistryMethod.excess("name", target) {
      throw ModelFailure.badName(flaw: excess)
    }
    try checkTarget(target)
    guard try signed.entries.get(target) != nil else {
      deletions = try Self.wholeModel(in: all, for: target, signed)
      return
    }
    guard !all[0].item.isWholeModel else { throw Obstacle.nameTaken(target) }
    guard newName != nil || all[0].owner == .model(target) else { throw Obstacle.unclearOrigin(name: target) }
    deletions = all.filter { $0.owner == all[0].owner && !$0.item.isWholeModel }
    for deletion in deletions { try Self.checkKind(of: deletion.item, for: target, keptAt: target, signed.notes) }
  }

  /// - Returns: the deletions that are undone. A deletion stays in the trash if the model has one of its refs by now.
  package func carryOut(with access: RegistryAccess) throws -> [TrashOwners.Deletion] {
    let isBack = try access.carryOut(
      each: deletions.map { .undelete(name: $0.item.name, time: $0.item.time, newName: target) }, "the undeletion")
    return zip(deletions, isBack).filter(\.1).map(\.0)
  }

  /// The newest deletion of a whole model, followed by those of that model's single versions.
  private static func wholeModel(
    in all: [TrashOwners.Deletion], for target: String, _ signed: SignedRegistry
  ) throws -> [TrashOwners.Deletion] {
    guard let whole = all.first(where: \.item.isWholeModel) else {
      guard case .deleted(let model) = all[0].owner else { throw Obstacle.noModel(target, deletedModel: nil) }
      throw Obstacle.noModel(target, deletedModel: try signed.address(ofModel: model, alwaysByID: true))
    }
    // What a rule has taken was not deleted by mistake, and would come back with tags that keep it for good.
    if try [target, whole.name].contains(where: signed.hasRule) { return [whole] }
    return [whole]
      + all.filter {
        $0.owner == whole.owner && !$0.item.isWholeModel
          && (try? checkKind(of: $0.item, for: target, keptAt: whole.item.place, signed.notes)) != nil
      }
  }

  /// Throws if own versions would join a mirror, or if an upstream's commits would turn an own model into a mirror.
  /// Nodes drop a mirror's versions without the trash.
  private static func checkKind(
    of item: TrashItem, for target: String, keptAt place: String, _ notes: VersionTable
  )
    throws
  {
    guard let source = try notes.source(of: place) else {
      if try notes.isMirror(item.place) { throw Publication.Failure.noMirror(target) }
      return
    }
    for (id, _) in try notes.standings(of: item.place) {
      let version = try notes.requireVersion(item.place, id)
      guard Mirror.list(in: version) != nil, Mirror.source(of: version) == source else {
        throw Publication.Failure.mirror(target)
      }
    }
  }
}

extension SignedRegistry {
  /// Whether a model has undeleted versions that a tag keeps from its retention rule.
  package func hasTagsAgainstRule(_ name: String) throws -> Bool {
    try hasRule(for: name) && !notes.refs(of: name, beginning: RetentionRule.tagPrefix).isEmpty
  }

  fileprivate func hasRule(for name: String) throws -> Bool {
    (try SettingTable(notes.bee).retention().items() as [RetentionRule]).rule(for: name) != nil
  }
}
