import Autobase
import ByteCoding
package import Corestore
package import HypercoreArchive
import HypercoreCrypto
import JSON
import Models
package import Registry
import RegistryClient
import RegistryNode
import Remedies
import Transport

/// `restore --model`: publishes the versions of a ``SavedModel`` again, with their ids. It only adds, so a run that was
/// interrupted can be repeated.
package struct ModelRestoration {
  /// The versions and refs that were added.
  package typealias Restored = (name: String, ids: [VersionID], refs: [String])

  /// Temporary tags: one marks an entry that still lacks its saved fields, and the other finishes a version.
  private static let (entryTag, versionTag) = ("restoring-entry", "restoring-version")

  private let model: SavedModel
  private let access: RegistryAccess
  private let member: StoreMember
  private let store: Corestore
  private let reporter: any BackupReporter
  private var name: String { model.name }

  /// - Parameters:
  ///   - text: `NAME` or `NAME@REVISION`.
  ///   - store: that of a running member.
  package static func run(
    _ text: String, from source: ModelSource, into store: Corestore, directory: String, timeoutMilliseconds: UInt64,
    isDryRun: Bool, _ reporter: any BackupReporter
  ) throws -> (StoredSnapshot, Restored) {
    let member = try StoreMember(directory: directory)
    guard member.isRunning else {
      throw BackupFailure(
        .temporary, "no node is running on the store \(directory)",
        hint: "--model restores into the store of a running member, so start the node first")
    }
    let clients = StoreClients(timeoutMilliseconds: timeoutMilliseconds)
    let access = RegistryAccess(.store(member, client: clients.way(to: member)))
    return try source.withModel(text, for: member.node.base.key, WorkPlace(store: directory), reporter) { model in
      let restoration = ModelRestoration(model: model, access: access, member: member, store: store, reporter: reporter)
      return (model.snapshot, try restoration.restore(isDryRun: isDryRun))
    }
  }

  private func restore(isDryRun: Bool) throws -> Restored {
    let registry = try access.readToChange()
    let (table, isNewEntry) = (registry.notes, try registry.entries.get(name) == nil)
    guard try isNewEntry || !table.refs(of: name).isEmpty else {
      throw BackupFailure(
        .refused,
        "cannot restore the model \(name), because its name is taken by a "
          + "registry entry that points to a drive without versions",
        hint: "delete that entry first, and then restore the model again")
    }
    if isNewEntry, let moved = try table.newName(of: name), !TrashItem.isPlace(moved), try registry.has(moved) {
      reporter.warning(
        "the name \(name) now belongs to the restored model, and no longer "
          + "redirects clients to the renamed model \(moved)")
    }
    try Publication.check(name, isMirror: model.isMirror, in: table)
    // Refuses a node that keeps no files.
    _ = try hold([0])
    let known = try model.versions.filter { try table.standing(name, $0.id)?.isFinished == true }
    let new = model.versions.filter { saved in !known.contains { $0.id == saved.id } }
    try new.forEach(model.requireFiles)
    let (lost, moves) = try (repair(known, in: table, isDryRun: isDryRun), moves(for: new.map(\.id), in: table))
    let result = (name, (lost + new).map(\.id), moves.map(\.ref))
    if isDryRun { return result }
    for saved in lost { try awaitReply(for: saved.id, that: \.isEnough) }
    try finishStep()
    for saved in model.versions {
      var own = moves.filter { $0.target == saved.id }
      if isNewEntry, saved.id == model.versions[0].id { own.append(Self.tag(Self.entryTag, saved.id)) }
      let isNew = new.contains { $0.id == saved.id }
      if isNew { try publish(saved, own) } else { try move(own) }
      if isNew || !own.isEmpty { try finishStep() }
    }
    return result
  }

  /// Copies the files of published versions that the cluster or this node has lost, and returns those versions.
  private func repair(
    _ known: [SavedModel.Version], in table: VersionTable, isDryRun: Bool
  ) throws -> [SavedModel.Version] {
    // The locks come first, since the node takes them to ask its peers as soon as it hears of damage.
    let locks = try Set(isDryRun ? [] : known.map(\.version.contents.key)).sorted().map(lock)
    defer { withExtendedLifetime(locks) {} }
    var check = ReplicaCheck(store)
    let lost = try lostVersions(among: known, in: table, &check)
    try lost.forEach(model.requireFiles)
    if isDryRun { return lost }
    try check.clearDamage()
    for saved in lost { try model.copyFiles(of: saved.version, to: store) }
    return lost
  }

  private func lock(_ log: Fixed32) throws -> LogLock? {
    try LogLock(waitingFor: log, in: store.fileFolder().store) {
      reporter.note(
        "waiting for the node to finish downloading \(name); a download times out after a minute without data")
    }
  }

  private func lostVersions(
    among known: [SavedModel.Version], in table: VersionTable, _ check: inout ReplicaCheck
  ) throws -> [SavedModel.Version] {
    let (holders, own, nodes) = (try access.holders(), member.node.localKey, member.live()?.nodes ?? [])
    var trusted = Set<Fixed32>()
    let lost = try known.filter { saved in
      let present = try table.standing(name, saved.id).map(holders.present) ?? []
      if present.contains(where: { $0 == own }) { return try !check.isSound(saved.version) }
      trusted.formUnion(present)
      return present.isEmpty
    }
    if case let others = nodes.filter({ trusted.contains($0.key) }), !others.isEmpty {
      let names = others.map { $0.name ?? KeyIdentifier.encode($0.key) }.sorted().joined(separator: ", ")
      guard others.allSatisfy({ $0.presence == .up }) else {
        throw BackupFailure(
          .temporary,
          "some versions of \(name) are stored only on other nodes (\(names)), and not all of those nodes answer",
          hint: "wait until those nodes are up again, or until "
            + "\(here: "registry-admin status") reports them as silent, and then run the command again")
      }
      reporter.note("some versions are stored only on other nodes (\(names)), so their files were not checked")
    }
    return lost
  }

  /// Completes a new entry and removes the temporary tags, also those of a run that was interrupted.
  private func finishStep() throws {
    for ref in try access.read().notes.refs(of: name) where Self.isTemporary(ref) {
      if ref.name == Self.entryTag { try restoreEntry() }
      try move([.init(ref.name, isTag: true, from: ref.id, to: nil)])
    }
  }

  static func isTemporary(_ ref: VersionTable.Ref) -> Bool { ref.isTag && [entryTag, versionTag].contains(ref.name) }

  /// The branches and tags to make: the saved ones whose names are free, and tags against a retention rule.
  private func moves(for ids: [VersionID], in table: VersionTable) throws -> [ModelOperation.Move] {
    var moves: [ModelOperation.Move] = []
    for ref in model.refs {
      let present = try table.ref(name, ref.name)
      if present == nil { moves.append(.init(ref.name, isTag: ref.isTag, from: nil, to: ref.id)) }
      guard let present, present.id != ref.id else { continue }
      reporter.warning(
        "the branch or tag \(ref.name) is not restored, because it already exists: it points to version "
          + "\(present.id.short) in the registry, but to \(ref.id.short) in the snapshot")
    }
    if try table.refs(of: name).isEmpty, !model.isMirror, !moves.contains(where: { $0.ref == ModelOperation.main }),
      model.versions.count == 1
    {
      moves.insert(.init(ModelOperation.main, from: nil, to: model.versions[0].id), at: 0)
    }
    guard (try SettingTable(table.bee).retention().items() as [RetentionRule]).rule(for: name) != nil else {
      return moves
    }
    let named = Set(try moves.compactMap(\.target) + table.refs(of: name).map(\.id))
    return moves + ids.filter { !named.contains($0) }.map { Self.tag("restored-" + $0.short, $0) }
  }

  private static func tag(_ name: String, _ id: VersionID) -> ModelOperation.Move {
    .init(name, isTag: true, from: nil, to: id)
  }

  private func publish(_ saved: SavedModel.Version, _ moves: [ModelOperation.Move]) throws {
    do {
      // Until the version is signed, only this lock keeps the node from deleting its files.
      let lock = try lock(saved.version.contents.key)
      defer { withExtendedLifetime(lock) {} }
      try model.copyFiles(of: saved.version, to: store)
      _ = try access.carryOut(.putVersion(name: name, version: saved.bytes), "\(name)@\(saved.id.short)")
      try awaitReply(for: saved.id) { _ in true }
    }
    try awaitReply(for: saved.id, that: \.isEnough)
    guard moves.isEmpty, try access.read().notes.standing(name, saved.id)?.isFinished != true else {
      return try move(moves)
    }
    // A version counts as published once a branch or tag has named it.
    try move([Self.tag(Self.versionTag, saved.id)])
  }

  /// Has the node hold a version until its reply is good enough. The timeout restarts whenever there is progress.
  private func awaitReply(for id: VersionID, that isEnough: (HoldReply) -> Bool) throws {
    let client = try access.client()
    var (last, time) = (HoldReply?.none, TransportLoop.now)
    while true {
      let (asked, reply) = (TransportLoop.now, try hold(HoldReply.request(id, waiting: 500)))
      if reply.map(isEnough) == true { return }
      if reply != last { (last, time) = (reply, TransportLoop.now) }
      guard TransportLoop.now < time + client.timeoutMilliseconds else {
        throw ModelFailure.stalled(
          name, reply.map { .copies($0, place: client.place) } ?? .signatures(waits: []), isNew: true)
      }
      NodeClient.pause(since: asked)
    }
  }

  private func hold(_ request: [UInt8]) throws -> HoldReply? {
    do {
      return HoldReply(try JSON(parsing: access.client().call(NodeMethod.holdVersion.rawValue, request)))
    } catch let refusal as NodeClient.Refusal where refusal.code == .notYet { return nil }
  }

  private func move(_ moves: [ModelOperation.Move]) throws {
    guard !moves.isEmpty, try !access.carryOut(.moveRefs(name: name, moves), name) else { return }
    throw BackupFailure(
      .temporary, "the model \(name) was changed by another write while it was being restored",
      hint: "run the same command again")
  }

  /// Gives a new entry its saved type, description and owner.
  private func restoreEntry() throws {
    guard var saved = model.entry, let present = try access.read().entries.get(name) else { return }
    saved.driveKey = present.driveKey
    guard saved != present else { return }
    let change = Change(.put, .entries, saved.value, if: .unchanged(present.value))
    _ = try access.client().call(DatabaseMethod.write.name, (["changes": [change.json()]] as JSON).utf8())
  }
}
