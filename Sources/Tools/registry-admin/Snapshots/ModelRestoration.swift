import ByteCoding
import Corestore
import HypercoreArchive
import JSON
import ModelToolKit
import Models
import Registry
import RegistryClient
import RegistryNode
import StoreToolKit
import ToolKit
import Transport

/// `restore --model`: publishes the versions of a ``SavedModel`` again, with their ids. It only adds, so a run that was
/// interrupted can be repeated.
struct ModelRestoration {
  private let model: SavedModel
  private let access: RegistryAccess
  private let store: Corestore
  private var name: String { model.name }

  static func run(_ text: String, from snapshot: StoredSnapshot, _ command: RestoreCommand) throws {
    let (store, directory) = (try command.location.openNode(isReadOnly: false), try command.location.resolve().path)
    let member = try StoreMember(directory: directory)
    guard member.isRunning else {
      throw ToolError(.temporary, "no node runs on \(directory)", hint: "--model needs the store of a running member")
    }
    let timeout = UInt64(clamping: try Settings.timeoutMilliseconds(nil))
    let access = RegistryAccess(.store(member, client: StoreClients(timeoutMilliseconds: timeout).way(to: member)))
    var snapshot = snapshot
    snapshot.verify()
    guard let manifest = snapshot.manifest else { throw ToolError(.integrity, snapshot.condition) }
    guard manifest.base != nil else { throw ToolError(.negative, "snapshot \(snapshot.number) holds no registry") }
    let (name, ids, refs) = try snapshot.withStore(in: directory) { saved in
      try ModelRestoration(model: SavedModel(text, in: saved, of: snapshot), access: access, store: store)
        .restore(isDryRun: command.isDryRun)
    }
    let output = Output.standard()
    if command.options.json {
      try output.line([
        "name": .string(name), "snapshot": .integer(Int64(snapshot.number)), "restored": .bool(!command.isDryRun),
        "versions": .array(ids.map { .string("\($0)") }), "refs": .array(refs.map { .string($0) }),
      ])
    } else {
      try output.line(
        "\(command.isDryRun ? "would restore" : "restored") \(counted(ids.count, "version")) of \(name) "
          + "from snapshot \(snapshot.number)" + (refs.isEmpty ? "" : ", with " + refs.joined(separator: ", ")))
    }
    try output.flush()
  }

  private func restore(isDryRun: Bool) throws -> (name: String, ids: [VersionID], refs: [String]) {
    let registry = try access.readToChange()
    let (table, isNewEntry) = (registry.notes, try registry.entries.get(name) == nil)
    guard try isNewEntry || !table.refs(of: name).isEmpty else {
      throw ToolError(
        .refused, "the entry \(name) now names a drive without versions", hint: "delete that entry first")
    }
    try Publication.check(name, isMirror: model.isMirror, in: table)
    // Refuses a node that keeps no files.
    _ = try hold([0])
    let missing = try model.versions.filter {
      try table.standing(name, $0.id).map { !$0.isFinished || $0.holders.isEmpty } ?? true
    }
    try missing.forEach(model.requireFiles)
    let moves = try moves(for: missing.map(\.id), in: table)
    for saved in model.versions where !isDryRun {
      let own = moves.filter { $0.target == saved.id }
      if missing.contains(where: { $0.id == saved.id }) { try publish(saved, own) } else { try move(own) }
      if isNewEntry, saved.id == model.versions[0].id { try restoreEntry() }
    }
    return (name, missing.map(\.id), moves.map(\.ref))
  }

  /// The branches and tags to make: the saved ones whose names are free, and tags against a retention rule.
  private func moves(for ids: [VersionID], in table: VersionTable) throws -> [ModelOperation.Move] {
    var moves: [ModelOperation.Move] = []
    for ref in model.refs {
      let present = try table.ref(name, ref.name)
      if present == nil { moves.append(.init(ref.name, isTag: ref.isTag, from: nil, to: ref.id)) }
      guard let present, present.id != ref.id else { continue }
      Messages.warning("\(ref.name) stays at \(present.id.short); in the snapshot it is at \(ref.id.short)")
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
    return moves + ids.filter { !named.contains($0) }.map(Self.tag)
  }

  private static func tag(_ id: VersionID) -> ModelOperation.Move {
    .init("restored-" + id.short, isTag: true, from: nil, to: id)
  }

  private func publish(_ saved: SavedModel.Version, _ moves: [ModelOperation.Move]) throws {
    do {
      // Until the version is signed, only this lock keeps the node from deleting its files.
      let lock = try LogLock(waitingFor: saved.version.contents.key, in: store.fileFolder().store) {}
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
    let tag = Self.tag(saved.id)
    try move([tag])
    try move([.init(tag.ref, isTag: true, from: saved.id, to: nil)])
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
    throw ToolError(.temporary, "\(name) has changed meanwhile", hint: "run the same command again")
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
