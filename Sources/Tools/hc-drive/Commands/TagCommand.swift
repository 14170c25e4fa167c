import ArgumentParser
import Models
import Registry
import RegistryNode
import ToolKit
import TransportToolKit

struct TagCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "tag", abstract: "Give a version of a model a name: a branch, which can move, or a tag, which cannot.",
    usage: """
      hc-drive tag [<options>] <model> <version> <name>
      hc-drive tag [<options>] --delete <model> <name>
      """)

  @OptionGroup var registry: RegistryOptions

  @Flag(name: .customLong("fixed"), help: "Make a tag, which never moves, instead of a branch.")
  var isFixed = false

  @Flag(name: [.customShort("d"), .customLong("delete")], help: "Delete the branch or tag, but not its version.")
  var deletes = false

  @Argument(help: "The model.")
  var model: String

  @Argument(
    help: ArgumentHelp(
      "The version: a branch, a tag or an id. With --delete, the branch or tag to delete.", valueName: "version"))
  var first: String

  @Argument(help: ArgumentHelp("The name of the branch or tag.", valueName: "name"))
  var second: String?

  private var ref: String { second ?? first }

  func validate() throws {
    guard deletes == (second == nil) else {
      throw ValidationError(
        deletes
          ? "--delete requires exactly two arguments: the model, and the branch or tag"
          : "missing the name of the branch or tag to give to the version")
    }
    if deletes, isFixed { throw ValidationError("only one of --delete and --fixed can be given") }
    if ref == ModelOperation.main, deletes || isFixed {
      throw ValidationError("the branch main cannot be deleted or turned into a tag")
    }
    if !deletes { try ModelOperation.flaw(ofRef: ref).map { throw ValidationError("the \($0)") } }
  }

  func run() throws {
    let (access, name) = (try registry.open(to: .write), ModelName.plain(model))
    try access.catchUp()
    var (target, hasTried, isHeld) = (VersionID?.none, false, false)
    try access.retrying { signed -> Void? in
      let present = try signed.notes.ref(name, ref)
      if deletes, present == nil, !hasTried {
        throw try signed.notes.has(name)
          ? ToolError(.negative, "\(name) has no branch or tag \(ref)") : signed.noVersions(name)
      }
      // It is the version that the user has seen, also if its branch moves meanwhile.
      target = try deletes ? nil : signed.id(of: name, target?.description ?? first)
      if try present?.isTag == true && signed.ref(name, ref) == target { return () }
      var moves = [ModelOperation.Move(ref, isTag: isFixed, from: present?.id, to: target)]
      if try !isFixed && present?.isTag != true && signed.notes.isMirror(name) {
        try checkBranch(ofMirror: name, present, signed)
        // A renamed mirror follows no upstream.
        isHeld = try !deletes && signed.wasFetched(as: name, keptAt: name) == true
        if case let hold = try signed.notes.ref(name, Mirror.hold(of: ref)), isHeld || hold?.isTag == false {
          if let hold, hold.isTag { throw Publication.Failure.fixedTag(hold.name, model: name) }
          moves.append(ModelOperation.Move(Mirror.hold(of: ref), from: hold?.id, to: target))
        }
      }
      if let target { try check(target, present, name, signed, access) }
      // A change that still waits for its signatures could move it elsewhere.
      if moves.allSatisfy({ $0.expected == target }), !signed.isBehind || present?.isTag == true { return () }
      hasTried = true
      return try access.carryOut(.moveRefs(name: name, moves), "the change of \(ref)") ? () : nil
    }
    Messages.note(target.map { "\(name)@\(ref) points to \($0.short)" } ?? "\(name)@\(ref) is deleted")
    if isHeld { Messages.hint(Self.givingBack(name, ref)) }
  }

  static func givingBack(_ name: String, _ branch: String) -> String {
    let hold = SafeText.word(Mirror.hold(of: branch))
    return
      "to make the branch follow the upstream again, run "
      + "\(here: "hc-drive tag --delete \(SafeText.word(name)) \(hold)"); the branch moves when the mirror is "
      + "next updated"
  }

  /// The nodes would ask the upstream for a new branch, and know a mirror by those of its commits.
  private func checkBranch(ofMirror name: String, _ present: VersionTable.Ref?, _ signed: SignedRegistry) throws {
    guard
      try Mirror.commit(ofBranch: ref) == nil
        ? (present == nil || Mirror.isHold(ref)) && !deletes : !deletes || signed.notes.commits(of: name).count == 1
    else { return }
    throw ToolError(
      .refused,
      "cannot \(deletes ? "delete" : "set") the branch \(ref): the model \(name) is "
        + "a mirror, and takes its branches from the upstream hub",
      hint: deletes
        ? "this branch holds the mirror's only commit; to remove it, delete the whole "
          + "mirror: \(here: "hc-drive delete \(SafeText.word(name))")"
        : "pass --fixed to create a tag instead"
    )
  }

  private func check(
    _ target: VersionID, _ present: VersionTable.Ref?, _ name: String, _ signed: SignedRegistry,
    _ access: RegistryAccess
  ) throws {
    if let present, present.isTag ? present.id != target : isFixed {
      throw ToolError(
        .refused,
        present.isTag
          ? "the tag \(ref) already points to \(present.id.short), and a tag cannot be moved to another version"
          : "cannot create the tag \(ref), because a branch with that name already exists",
        hint:
          "choose another name, or delete the existing branch or tag first: "
          + "\(here: "hc-drive tag --delete \(SafeText.word(name)) \(SafeText.word(ref))")"
      )
    }
    guard let standing = try signed.notes.standing(name, target), !standing.isFinished,
      try access.holders().isShort(standing)
    else { return }
    throw ToolError(
      .refused,
      "cannot point \(ref) to \(name)@\(target.short), because the files of "
        + "that version have not reached a majority of the nodes",
      hint: "publish the version again")
  }
}
