import ArgumentParser
import ByteCoding
import JSON
import ModelToolKit
import Models
import Registry
import RegistryNode
import ToolKit
import TransportToolKit

struct TrashCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "trash", abstract: "List the models and versions that can be undeleted, or empty the trash.")

  @OptionGroup var registry: RegistryOptions
  @OptionGroup var options: OutputOptions

  @Flag(name: .customLong("empty"), help: "Empty the trash for good, and free its space on all nodes.")
  var empties = false

  @OptionGroup var confirmation: Confirmation

  @Argument(
    help: """
      Select only this model. With NAME@VERSION (a branch, tag or id), select only that \
      version and any versions that were deleted together with it.
      """)
  var model: String?

  func run() throws {
    let access = try registry.open(to: empties ? .write : .read)
    let signed = try empties ? access.readToChange() : access.readFresh()
    var items = try model.map { try signed.requireTrash(ModelName.plain($0)) } ?? TrashOwners(signed.notes).deletions()
    signed.warnIfBehind()
    var rest: ToolError?
    if empties, let name = model.map(ModelName.plain), items.contains(where: { $0.isNamed(name) }) {
      let isPresent = try signed.has(name)
      let isOwn = { (item: TrashOwners.Deletion) in
        item.isSurely(of: name) && (!isPresent || item.owner == .model(name))
      }
      if case let others = items.filter({ !isOwn($0) }), !others.isEmpty {
        rest = try refusal(keeping: others, of: name, signed)
      }
      items = items.filter(isOwn)
      if items.isEmpty, let rest { throw rest }
    }
    if empties, !items.isEmpty {
      let count = try TrashList(items, signed).versionCount()
      // The logs know only whole deletions, and nobody who names one version means to lose others.
      if let model, !items[0].isNamed(ModelName.plain(model)), count > 1 {
        throw ToolError(
          .refused,
          "cannot remove \(model) from the trash by itself: it is one of \(count) versions "
            + "that were deleted together, and they must be removed together",
          hint:
            "to remove just this version, undelete it (which restores the others, too), and "
            + "then delete it again; "
            + "\(here: "hc-drive trash --empty \(SafeText.word(items[0].name))") removes all deleted versions of "
            + "the model"
        )
      }
      try confirmation.ask(
        "permanently remove \(counted(items.count, "item")), with "
          + "\(counted(count, "version")), from the trash on all nodes")
      try access.empty(items.map(\.item))
    }
    try TrashList(items, signed).write(
      options, expiries: empties ? nil : access.expiries(of: items.map(\.item), at: signed.length))
    if items.isEmpty || empties {
      Messages.note(items.isEmpty ? "the trash is empty" : "the listed items were permanently deleted")
    }
    if let rest { throw rest }
  }

  /// A name may have passed from one model to another, and the versions of another model must not be erased.
  private func refusal(
    keeping others: [TrashOwners.Deletion], of name: String, _ signed: SignedRegistry
  ) throws -> ToolError {
    let id = try signed.face(of: others[0].item)?.id.short ?? "ID"
    return ToolError(
      .refused, "the trash keeps \(counted(others.count, "deletion")) that may belong to another model than \(name)",
      hint: "\(here: "hc-drive trash --empty \(SafeText.word("\(name)@\(id)"))") erases one of them by its id")
  }
}

extension TrashOwners.Deletion {
  /// Whether a word is the present or the recorded name of the model, and so names no single version.
  fileprivate func isNamed(_ word: String) -> Bool { [name, item.name].contains { $0.isExactly(word) } }
}

struct UndeleteCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "undelete", abstract: "Bring a model or its versions back from the trash, with their ids and tags.")

  @OptionGroup var registry: RegistryOptions
  @OptionGroup var options: OutputOptions

  @Option(name: .customLong("as"), help: ArgumentHelp("Restore the model under this name.", valueName: "name"))
  var newName: String?

  @Argument(
    help: """
      The model to restore. With NAME@VERSION (a branch, tag or id), restore only that \
      version and any versions that were deleted together with it.
      """)
  var model: String

  func run() throws {
    let access = try registry.open(to: .write)
    let signed = try access.readToChange()
    let all = try signed.requireTrash(ModelName.plain(model), evenIfTaken: true)
    let undeletion: Undeletion
    do { undeletion = try Undeletion(of: all, as: newName, in: signed) } catch let obstacle as Undeletion.Obstacle {
      throw error(for: obstacle)
    } catch let failure as Publication.Failure {
      throw ToolError(
        failure.toolError.status, failure.toolError.message, hint: "pass --as NAME to restore under another model name")
    }
    let (target, items) = (undeletion.target, undeletion.deletions)
    let list = TrashList(try undeletion.carryOut(with: access), signed)
    if options.json { try list.write(options) }
    if !list.items.isEmpty { Messages.note("restored \(counted(try list.versionCount(), "version")) of \(target)") }
    if try access.read().hasTagsAgainstRule(target) {
      Messages.note(
        "some restored versions were given a tag \(RetentionRule.tagPrefix)ID; without that "
          + "tag, the retention rule for old versions would delete them again")
    }
    guard list.items.count == items.count else {
      throw ToolError(
        .refused,
        "some versions were not restored: either the model \(target) already uses the names of "
          + "their branches or tags, or somebody changed the model meanwhile",
        hint:
          "\(here: "hc-drive trash \(SafeText.word(all[0].name))") shows what is still in the trash, "
          + "and \(here: "hc-drive tag --delete") deletes a conflicting branch or tag"
      )
    }
    if items.count < all.count {
      Messages.note(
        "the trash still contains other versions or models with this name; \(here: "hc-drive trash") lists them")
    }
  }

  private func error(for obstacle: Undeletion.Obstacle) -> ToolError {
    let again = "\(here: "hc-drive undelete --as NAME \(SafeText.word(model))")"
    return switch obstacle {
    case .unclearOrigin(let name):
      ToolError(
        .refused,
        "cannot restore the versions into \(name), because they may belong to an earlier model with the same name",
        hint: again + " restores the versions into the model NAME")
    case .nameTaken(let name):
      ToolError(
        .refused, "cannot restore the model under the name \(name), because another model now has that name",
        hint: again + " restores the deleted model under an unused name")
    case .noModel(let name, let deletedModel):
      ToolError(
        .refused,
        "cannot restore the versions: they were deleted without their model, and "
          + "there is now no model \(name) to restore them into",
        hint: deletedModel.map {
          "restore their model first: " + QuotedCommand.aimingAll(in: $0.remedy, at: .here)
        } ?? again + " restores the versions into another model")
    }
  }
}

extension SignedRegistry {
  /// - Throws: when there is none.
  fileprivate func requireTrash(_ text: String, evenIfTaken: Bool = false) throws -> [TrashOwners.Deletion] {
    let items = try deletions(naming: text, evenIfTaken: evenIfTaken)
    guard items.isEmpty else { return items }
    throw ToolError(
      .negative, "the trash contains no version of \(text)",
      hint: "\(here: "hc-drive trash") lists the contents of the trash")
  }
}

private struct TrashList {
  let items: [TrashOwners.Deletion]
  private let signed: SignedRegistry

  init(_ items: [TrashOwners.Deletion], _ signed: SignedRegistry) { (self.items, self.signed) = (items, signed) }

  func versionCount() throws -> Int { try items.reduce(0) { try $0 + signed.notes.standings(of: $1.item.place).count } }

  func write(_ options: OutputOptions, expiries: [UInt64]? = nil) throws {
    let output = Output.standard()
    var table = Table(layout: [
      .init("DELETED", dropRank: 1), .init("EXPIRES"), .init("ID"), .init("SIZE", .right, dropRank: 2), .init("NAME"),
      .init("WHAT", isCut: true),
    ])
    for (deletion, end) in zip(items, expiries ?? items.map(\.item.expiry)) {
      let item = deletion.item
      let (ids, refs) = (try signed.notes.standings(of: item.place).map(\.id), try signed.notes.refs(of: item.place))
      let (size, face) = (try signed.byteCount(of: item), try signed.face(of: item))
      let (id, message) = (face?.id, face?.title ?? "")
      let (time, expiry) = (timeText(milliseconds: item.time), timeText(milliseconds: end))
      guard options.json else {
        let versions = (item.isWholeModel ? "the model, with " : "") + counted(ids.count, "version")
        let names = refs.isEmpty ? "" : " (\(refs.map(\.name).joined(separator: ", ")))"
        table.add(cells: [
          .time(time.dropLast(5) + "Z"), .time(expiry.dropLast(5) + "Z"), .init(id?.short ?? ""), .init(sizeText(size)),
          .init(deletion.name), .init(versions + names + (message.isEmpty ? "" : ": " + message)),
        ])
        continue
      }
      try output.line([
        "name": .string(deletion.name), "model": .bool(item.isWholeModel), "deleted": .string(time),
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
