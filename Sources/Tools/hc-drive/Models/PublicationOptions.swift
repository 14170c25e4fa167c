import ArgumentParser
import Glibc
import Hypercore
import Hyperdrive
import JSON
import Models
import Registry
import RegistryClient
import RegistryNode
import Replication
import StoreToolKit
import ToolKit

/// What `publish` and `pin` say of the new version.
struct PublicationOptions: ParsableArguments {
  @Option(
    name: [.customShort("m"), .customLong("message")],
    help: ArgumentHelp("A message that describes the version.", valueName: "text"))
  var message = ""

  @Option(
    name: .customLong("tag"), help: ArgumentHelp("Give the version a permanent tag; repeatable.", valueName: "name"))
  var tags: [String] = []

  @Option(name: .customLong("branch"), help: ArgumentHelp("Make this branch point to the version.", valueName: "name"))
  var branch = ModelOperation.main

  @Option(
    name: .customLong("author"),
    help: ArgumentHelp("The author of the version (default: the user's name).", valueName: "name"))
  var author: String?

  @Flag(name: .customLong("force"), help: "Publish git-lfs pointers, although they are not the real contents.")
  var allowsPointers = false

  func validate() throws {
    for ref in tags + [branch] { try ModelOperation.flaw(ofRef: ref).map { throw ValidationError("the \($0)") } }
    if tags.contains(branch) || tags.contains(ModelOperation.main) {
      throw ValidationError(
        "cannot use \(tags.contains(branch) ? branch : ModelOperation.main) "
          + "as a tag, because that is the name of a branch")
    }
  }

  func publisher(of name: String, _ access: RegistryAccess, seen: SignedRegistry? = nil) throws -> Publisher {
    var options = Publication.Options()
    (options.message, options.tags, options.branch) = (message, tags, branch)
    options.author = author ?? Publisher.user
    return try Publisher(reporting: name, options, access, seen: seen)
  }

  func report(_ result: Publication.Outcome, of name: String, _ output: OutputOptions) throws {
    let (id, version, isNew) = result
    let data = Output.standard()
    if output.json {
      try data.line([
        "name": .string(name), "id": .string("\(id)"), "new": .bool(isNew),
        "drive": .string(output.text(version.drive)),
        "files": .integer(Int64(version.files.count)), "size": .integer(Int64(version.byteCount)),
      ])
    } else {
      let size = "\(counted(version.files.count, "file")), \(sizeText(version.byteCount))"
      let refs = ([branch] + tags).joined(separator: ", ")
      Messages.note("\(name)@\(id.short) (\(refs)) \(isNew ? "is published" : "has these files already"): \(size)")
      try data.line("\(id)")
    }
    try data.flush()
  }
}

extension Publisher {
  static var user: String { getpwuid(getuid()).map { String(cString: $0.pointee.pw_name) } ?? "\(getuid())" }

  /// One that shows its progress.
  init(
    reporting name: String, _ options: Publication.Options, _ access: RegistryAccess, seen: SignedRegistry? = nil
  ) throws {
    try self.init(name, options, access, seen: seen)
    onRefusal = { Messages.warning("\($0) cannot store the version's files: \($1)") }
    var progress: Progress?
    onWait = { count in
      if progress == nil { progress = Progress("copied", unit: .bytes) }
      progress?.advance(by: count)
    }
  }

  /// Publishes the state of a drive, and serves that to the node unless it has the same store.
  func run(
    _ open: OpenDrive, source: String, _ location: StoreLocation, _ access: RegistryAccess,
    amend: (inout ModelVersion, SignedRegistry) throws -> Void = { _, _ in }
  ) throws -> Publication.Outcome {
    var version = try Self.describe(open)
    version.source = source
    if case .remote(let client, _, _) = access.place {
      let (store, key) = (try location.open(), open.drive.key)
      let (replicator, drive) = (StoreReplicator(store: store), try Drive(key: key, in: store))
      replicator.admits = { _, _ in false }
      for log in [drive.log, try drive.contents()] { replicator.activate(log, policy: .none) }
      client.serve(replicator)
    }
    return try run { _, registry in
      try amend(&version, registry)
      return version
    }
  }

  private static func describe(_ open: OpenDrive) throws -> ModelVersion {
    let paths = try open.drive.files().collect().map(\.path)
    guard !paths.isEmpty else { throw ToolError(.refused, "cannot publish a version without files") }
    for path in paths {
      try FolderTarget.problem(path).map {
        throw ToolError(.refused, "the path \(path) is not allowed in a version: \($0)")
      }
    }
    var progress = Progress("hashed", unit: .bytes)
    return try ModelVersion(open.drive) { file, content in
      do { return try open.hash(of: content) { progress.advance(by: $0) } } catch is LogError {
        throw DriveError.contentMissing(file.path)
      }
    }
  }
}
