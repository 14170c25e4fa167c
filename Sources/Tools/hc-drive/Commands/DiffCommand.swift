import ArgumentParser
import Hyperdrive
import JSON
import Registry
import ToolKit

struct DiffCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "diff", abstract: "List the files that differ between two versions of a model or drive.")

  @OptionGroup var options: OutputOptions
  @OptionGroup var peers: PeerOptions
  @OptionGroup var drive: DriveOptions

  @Argument(help: "The older version: a number, or for a model a branch, tag or id.")
  var old: String

  @Argument(help: "The newer version (default: the newest).")
  var new: String?

  func run() throws {
    let output = Output.standard()
    for (kind, path) in try ofModel() ?? ofDrive() {
      try options.json
        ? output.line(["change": .string(kind.rawValue), "path": .string(path)])
        : output.line("\(kind.sign) \(SafeText.line(path))")
    }
    try output.flush()
  }

  /// Nil when numbers name states of the drive. A tag may be a number, too, and comes first.
  private func ofModel() throws -> [(MirrorStep.Kind, String)]? {
    guard case .model(let name) = drive.drive.target else { return nil }
    let (peers, nodes) = (try peers.completed(for: drive.drive), try peers.remoteNodes(as: drive.location))
    func version(_ revision: String) throws -> ModelVersion? {
      try ModelLookup(text: "\(name)@\(revision)", location: drive.location, peers: peers, over: nodes).find()
        .pinned?.version
    }
    let before: ModelVersion?
    do { before = try version(old) } catch let error as any ToolErrorConvertible
      where error.toolError.status == .negative && UInt64(old) != nil
    {
      return nil
    }
    guard let before, let after = try version(new ?? ModelOperation.main) else { return nil }
    return after.changes(since: before.files).map {
      (MirrorStep.Kind(rawValue: $0.kind.rawValue) ?? .change, "/" + $0.path)
    }
  }

  private func ofDrive() throws -> [(MirrorStep.Kind, String)] {
    func number(_ text: String) throws -> UInt64 {
      guard let number = UInt64(text) else {
        throw ValidationError("the version of a drive must be a number, not \(text)")
      }
      return number
    }
    let old = try number(old)
    let open = try OpenDrive(reading: drive, peers, at: new.map(number))
    guard old <= open.drive.version else {
      throw ToolError(
        .usage, "cannot list the changes from version \(old) to the older version \(open.drive.version)",
        hint: "give the older version first")
    }
    guard try open.drive.isVersion(old) else { throw DriveError.notAVersion(old) }
    return try open.drive.changes(since: old).map {
      ($0.then == nil ? .add : $0.now == nil ? .remove : .change, "\($0.path)")
    }
  }
}
