import ArgumentParser
import ByteCoding
import JSON
import Models
import Registry
import ToolKit

struct TrashCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "trash", abstract: "List the models and versions that can be undeleted, or empty the trash.")

  @OptionGroup var registry: RegistryOptions
  @OptionGroup var options: OutputOptions

  @Flag(name: .customLong("empty"), help: "Empty the trash for good, and free its space on all nodes.")
  var empties = false

  @OptionGroup var confirmation: Confirmation

  @Argument(help: "Only this model; with @ and a branch, tag or id, only the deletion that took this version.")
  var model: String?

  func run() throws {
    let access = try registry.open()
    let signed = try empties ? access.readToChange() : access.readFresh()
    let items = try model.map { try signed.requireTrash(ModelName.plain($0)) } ?? signed.notes.trash()
    signed.warnIfBehind()
    if empties, !items.isEmpty {
      let count = try TrashList(items, signed).versionCount()
      // The logs know only whole deletions, and nobody who names one version means to lose others.
      if let model, !items[0].name.isExactly(ModelName.plain(model)), count > 1 {
        throw ToolError(
          .refused, "the trash gives up only whole deletions, and those of \(model) have \(count) versions",
          hint:
            "\(here: "hc-drive trash --empty \(SafeText.word(items[0].name))") takes all of that name; or undelete it, and delete this version"
        )
      }
      try confirmation.ask(
        "empty the trash of \(counted(items.count, "deletion")), with \(counted(count, "version")), on all nodes")
      try access.empty(items)
    }
    try TrashList(items, signed).write(options, expiries: empties ? nil : access.expiries(of: items, at: signed.length))
    if items.isEmpty || empties { Messages.note(items.isEmpty ? "the trash is empty" : "these are gone for good") }
  }
}

struct UndeleteCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "undelete", abstract: "Bring a model or its versions back from the trash, with their ids and tags.")

  @OptionGroup var registry: RegistryOptions
  @OptionGroup var options: OutputOptions

  @Option(name: .customLong("as"), help: ArgumentHelp("Restore the model under this name.", valueName: "name"))
  var newName: String?

  @Argument(help: "The model; with @ and a branch, tag or id, only the deletion that took this version.")
  var model: String

  func run() throws {
    let access = try registry.open()
    let signed = try access.readToChange()
    let all = try signed.requireTrash(ModelName.plain(model))
    let (target, own) = try newName.map { ($0, all) } ?? origin(of: all, signed)
    if let excess = target.isEmpty ? "name is empty" : RegistryMethod.excess("name", target) {
      throw ModelFailure.badName(flaw: excess)
    }
    let items = try choose(own, for: target, signed)
    let held = try access.carryOut(
      each: items.map { .undelete(name: $0.name, time: $0.time, newName: target) }, "the undeletion")
    let list = TrashList(zip(items, held).filter(\.1).map(\.0), signed)
    if options.json { try list.write(options) }
    if !list.items.isEmpty { Messages.note("\(target) has \(counted(try list.versionCount(), "version")) back") }
    if try signed.hasRule(for: target),
      try access.read().notes.refs(of: target).contains(where: { $0.name.hasPrefix(RetentionRule.tagPrefix) })
    {
      Messages.note("versions that the retention rule would take again now have a tag \(RetentionRule.tagPrefix)ID")
    }
    guard list.items.count == items.count else {
      throw ToolError(
        .refused, "not all is back: \(target) has other branches or tags of the same names by now, or has just changed",
        hint:
          "\(here: "hc-drive trash \(SafeText.word(all[0].name))") shows them, and \(here: "hc-drive tag --delete") frees a name"
      )
    }
    if items.count < all.count {
      Messages.note("other deletions of this name stay; \(here: "hc-drive trash") lists them")
    }
  }

  private var again: String { "\(here: "hc-drive undelete --as NAME \(SafeText.word(model))")" }

  /// The present name of the model from which the newest deletion was taken, and the deletions that may be of that model.
  private func origin(of all: [TrashItem], _ signed: SignedRegistry) throws -> (String, [TrashItem]) {
    let name = all[0].name
    let moved = try signed.notes.newName(of: name).flatMap { try signed.entries.get($0) == nil ? nil : $0 }
    guard try signed.entries.get(name) != nil else {
      return (all.contains(where: \.isWholeModel) ? name : moved ?? name, all)
    }
    guard !all[0].isWholeModel, try moved != nil || signed.hasBegunAgain(name, after: all[0].time) else {
      return (name, all)
    }
    // The name was taken again, and a deletion records only the name.
    for candidate in [name] + [moved].compactMap(\.self) {
      let family = try signed.family(of: candidate, alsoDeletedFrom: name)
      let own = try all.prefix { !$0.isWholeModel }.filter { try !signed.links(of: $0.place).isDisjoint(with: family) }
      if own.first == all[0] { return (candidate, own) }
    }
    throw ToolError(
      .refused, "these versions may be of an earlier model with the name \(name)",
      hint: again + " adds them to the model that you name")
  }

  /// A name can have been that of several models in turn. The deletion of each came after those of its single versions.
  private func choose(_ all: [TrashItem], for target: String, _ signed: SignedRegistry) throws -> [TrashItem] {
    if try signed.entries.get(target) != nil {
      guard all[0].isWholeModel else { return Array(all.prefix { !$0.isWholeModel }) }
      throw ToolError(
        .refused, "there is another model \(target) by now", hint: again + " brings it back under a free name")
    }
    guard let first = all.firstIndex(where: \.isWholeModel) else {
      throw ToolError(
        .refused, "these are single versions, and there is no model \(target)",
        hint: try signed.notes.trash(of: all[0].name).first(where: \.isWholeModel).flatMap(signed.face).map {
          "the model comes first: "
            + QuotedCommand.aimingAll(in: SignedRegistry.undeleting("\(all[0].name)@\($0.id.short)"), at: .here)
        } ?? again + " adds them to another model")
    }
    // What a rule has taken was not deleted by mistake, and would come back with tags that keep it for good.
    if try [target, all[first].name].contains(where: signed.hasRule) { return [all[first]] }
    return [all[first]] + all[(first + 1)...].prefix { !$0.isWholeModel }
  }
}

extension SignedRegistry {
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

  /// - Throws: when there is none.
  fileprivate func requireTrash(_ text: String) throws -> [TrashItem] {
    let items = try trash(naming: text)
    guard items.isEmpty else { return items }
    throw ToolError(.negative, "the trash has nothing of \(text)", hint: "\(here: "hc-drive trash") lists what it has")
  }
}

private struct TrashList {
  let items: [TrashItem]
  private let signed: SignedRegistry

  init(_ items: [TrashItem], _ signed: SignedRegistry) { (self.items, self.signed) = (items, signed) }

  func versionCount() throws -> Int { try items.reduce(0) { try $0 + signed.notes.standings(of: $1.place).count } }

  func write(_ options: OutputOptions, expiries: [UInt64]? = nil) throws {
    let output = Output.standard()
    var table = Table(layout: [
      .init("DELETED", dropRank: 1), .init("EXPIRES"), .init("ID"), .init("SIZE", .right, dropRank: 2), .init("NAME"),
      .init("WHAT", isCut: true),
    ])
    for (item, end) in zip(items, expiries ?? items.map(\.expiry)) {
      let (ids, refs) = (try signed.notes.standings(of: item.place).map(\.id), try signed.notes.refs(of: item.place))
      let (size, face) = (try signed.byteCount(of: item), try signed.face(of: item))
      let (id, message) = (face?.id, face?.title ?? "")
      let (time, expiry) = (timeText(milliseconds: item.time), timeText(milliseconds: end))
      guard options.json else {
        let versions = (item.isWholeModel ? "the model, with " : "") + counted(ids.count, "version")
        let names = refs.isEmpty ? "" : " (\(refs.map(\.name).joined(separator: ", ")))"
        table.add(cells: [
          .time(time.dropLast(5) + "Z"), .time(expiry.dropLast(5) + "Z"), .init(id?.short ?? ""), .init(sizeText(size)),
          .init(item.name), .init(versions + names + (message.isEmpty ? "" : ": " + message)),
        ])
        continue
      }
      try output.line([
        "name": .string(item.name), "model": .bool(item.isWholeModel), "deleted": .string(time),
        "expires": .string(expiry), "id": id.map { .string("\($0)") } ?? .null, "message": .string(message),
        "size": .integer(Int64(size)), "versions": .array(ids.map { .string("\($0)") }),
        "tags": .array(refs.filter(\.isTag).map { .string($0.name) }),
        "branches": .array(refs.filter { !$0.isTag }.map { .string($0.name) }),
      ])
    }
    if !options.json, !items.isEmpty { try table.write(to: output) }
    try output.flush()
  }
}
