import ArgumentParser
import Basics
import ByteCoding
import HubProtocol
import Hyperdrive
import JSON
import ModelToolKit
import Models
import Registry
import RegistryNode
import Synchronization
import ToolKit
import TransportToolKit
import Upstream

struct MirrorCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "mirror", abstract: "Fetch a model or data set from another hub, and publish it under the same name.")

  @OptionGroup var upstream: UpstreamOptions
  @OptionGroup var registry: RegistryOptions
  @OptionGroup var options: OutputOptions

  @Option(
    name: .customLong("exclude"),
    help: ArgumentHelp("Skip files that match this pattern, as in .gitignore; repeatable.", valueName: "pattern"))
  var excluded: [String] = []

  @Option(
    name: .customLong("include"),
    help: ArgumentHelp("Fetch only files that match this pattern; repeatable.", valueName: "pattern"))
  var included: [String] = []

  @Option(
    name: .customLong("tag"), help: ArgumentHelp("Give the version a permanent tag; repeatable.", valueName: "name"))
  var tags: [String] = []

  @Flag(name: .customLong("force"), help: "Mirror a gated or private model, although all readers can then download it.")
  var isForced = false

  @Argument(
    help: "OWNER/NAME or datasets/OWNER/NAME, optionally followed by @ and a branch, tag or commit (default: main).")
  var model: String

  private var revision: String {
    model.firstIndex(of: "@").map { String(model[$0...].dropFirst()) } ?? ModelOperation.main
  }

  private var typedName: String {
    let text = String(model.prefix { $0 != "@" })
    return text.hasPrefix("datasets/") && !HubName.isDataSet(text)
      ? HubName.name(of: String(text.dropFirst(9)), isDataSet: true) : text
  }

  func validate() throws {
    guard upstream.address != nil else {
      throw ValidationError("--upstream is required: give the address of the hub, as https://HOST")
    }
    guard HubName.isValid(typedName), !revision.isEmpty else {
      throw ValidationError("invalid model name \(model): expected OWNER/NAME[@REVISION]")
    }
    for tag in tags {
      try ModelOperation.flaw(ofRef: tag).map { throw ValidationError("the \($0)") }
      if [ModelOperation.main, revision].contains(tag) {
        throw ValidationError("cannot use --tag \(tag), because \(tag) is the name of a branch")
      }
    }
  }

  func run() throws {
    guard let hub = try upstream.open() else { return }
    do { try mirror(from: hub) } catch let failure as UpstreamFailure {
      throw failure.toolError(of: hub.address)
    }
  }

  private func mirror(from hub: Upstream) throws {
    var access = try registry.open(to: .write)
    let first = try access.readToChange()
    let name = try first.has(typedName) ? typedName : first.notes.name(like: typedName) ?? typedName
    guard try first.mayMirror(name) else { throw Publication.Failure.noMirror(name) }
    if try first.notes.isHeld(name, revision) {
      Messages.warning(
        "the branch \(name)@\(revision) no longer follows the upstream hub, "
          + "because somebody pointed it to a version by hand")
      Messages.hint(TagCommand.givingBack(name, revision))
    }
    let retry = Self.retry(hub.address)
    let information = try hub.information(name, revision, retry)
    // A model that the registry has already was let in before.
    guard try !information.isRestricted || isForced || first.has(name) else {
      throw ToolError(
        .refused,
        "\(name) is gated or private at the upstream, but everyone who may read this registry could download a mirror",
        hint: "pass --force to mirror the model anyway")
    }
    var room: MirrorFolder?
    struct Overtaken: Error {}
    for _ in 0..<10 {
      let notes = try access.read().notes
      let head = try notes.ref(name, Mirror.branch(of: information.commit)).map {
        ($0.id, try notes.requireVersion(name, $0.id))
      }
      let kept = try KeptFiles(of: name, head: head, notes, registry)
      let snapshot = try kept.snapshot() ?? hub.snapshot(name, information, retry)
      if information.contradicts(snapshot) {
        Messages.warning(
          "the upstream's list of files for this commit has changed since it was "
            + "first fetched; the mirror keeps the original list")
      }
      var publishing = snapshot.publishing(as: [revision])
      publishing.tags = tags
      // With the same files as its parent, it would stay the node's version, which that may drop.
      publishing.hasParent = head?.1.author != Mirror.author
      let publisher = try Publisher(reporting: name, publishing, access)
      func checkHead(_ registry: SignedRegistry) throws {
        guard try registry.notes.ref(name, publishing.branch)?.id == head?.0 else { throw Overtaken() }
      }
      let (chosen, odd) = (try choose(from: snapshot.list.files), Set(snapshot.unstorableFiles))
      if case let skipped = chosen.filter(odd.contains), let first = skipped.first,
        let obstacle = HubSnapshot.obstacle(toStoring: first.path)
      {
        Messages.warning("leaving out \(counted(skipped.count, "file")): \(obstacle.text(of: hub.address))")
      }
      let wanted = chosen.filter { !kept.has($0.path) && !odd.contains($0) }
      if let obstacle = wanted.lazy.compactMap(ContentCheck.obstacle).first {
        throw ToolError(
          .refused, obstacle.text(of: hub.address),
          hint: "leave such files out with --exclude, or download the model with `hf` and publish that folder")
      }
      do {
        if var version = head?.1, wanted.isEmpty {
          version.author = Publisher.user
          let outcome = try publisher.run { _, registry in
            try checkHead(registry)
            return version
          }
          return try report(name, outcome, snapshot, fetched: 0)
        }
        let files = wanted + snapshot.storableFiles.filter { kept.has($0.path) }
        try Publication.checkSize(ofPaths: files.map(\.path.utf8.count))
        let folder = try room ?? MirrorFolder(for: name, registry.location)
        room = folder
        let fetched = try folder.fill(with: files, of: snapshot, from: hub, retry, or: kept)
        var all = try FileChoice.parse([])
        all.included = ["*"]
        let draft = try FolderDraft(
          folder.path, Exclusions(all, in: folder.path), nil, followsLinks: false, of: name, branch: publishing.branch,
          registry.location, access)
        let outcome = try publisher.run(draft.open, source: ModelVersion.published, registry.location, access) {
          version, registry in
          try checkHead(registry)
          (version.message, version.author) = (snapshot.message(for: version), Publisher.user)
        }
        try draft.finish()
        folder.remove()
        return try report(name, outcome, snapshot, fetched: fetched)
      } catch is Overtaken {
        // A connection offers only one state of the store.
        access = try registry.open(to: .write)
      }
    }
    throw ModelFailure.alwaysOvertaken
  }

  /// Says once for all downloads how long a rate limit lasts.
  private static func retry(_ hub: WebAddress) -> Retry {
    var retry = Retry.patient
    let quietTime = Mutex(UInt64(0))
    retry.onPause = { failure, pause in
      guard case .limited = failure, case let now = Retry.now,
        quietTime.withLock({ exchange(&$0, with: now + pause) }) <= now
      else { return }
      Messages.note(failure.text(of: hub))
    }
    return retry
  }

  private func choose(from files: [FileList.File]) throws -> [FileList.File] {
    func matches(_ option: String, _ texts: [String]) -> Set<FileList.File> {
      texts.reduce(into: []) { all, text in
        let pattern = PathPattern(text)
        let found = files.filter { file in
          let names = PathPattern.names(file.path)
          return names.indices.contains { pattern.matches(Array(names[...$0]), isFolder: $0 < names.count - 1) }
        }
        if found.isEmpty { Messages.warning("\(option) \(text) matches no file") }
        all.formUnion(found)
      }
    }
    let (inside, outside) = (matches("--include", included), matches("--exclude", excluded))
    let chosen = files.filter { (included.isEmpty || inside.contains($0)) && !outside.contains($0) }
    guard !chosen.isEmpty || files.isEmpty else {
      throw ToolError(
        .negative, "no file is left to fetch after applying --include and --exclude to \(counted(files.count, "file"))")
    }
    return chosen
  }

  private func report(_ name: String, _ outcome: Publication.Outcome, _ snapshot: HubSnapshot, fetched: UInt64) throws {
    let (data, count, total) = (Output.standard(), outcome.version.files.count - 1, snapshot.list.files.count)
    if options.json {
      try data.line([
        "name": .string(name), "commit": .string("\(snapshot.id)"), "id": .string("\(outcome.id)"),
        "new": .bool(outcome.isNew),
        "files": .count(count), "upstreamFiles": .count(total), "fetched": .count(fetched),
      ])
    } else {
      Messages.note(
        "the mirror \(name)@\(snapshot.commit.short) has \(count) of the upstream's \(counted(total, "file")) "
          + "(\(sizeText(outcome.version.byteCount))); this run fetched \(sizeText(fetched))"
      )
      try data.line("\(snapshot.id)")
    }
    try data.flush()
  }
}
