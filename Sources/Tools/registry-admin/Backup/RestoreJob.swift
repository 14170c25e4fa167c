import Autobase
import Backups
import CompactEncoding
import Corestore
import Glibc
import HypercoreArchive
import HypercoreCrypto
import JSON
import NodeToolKit
import Registry
import RegistryNode
import RegistryToolKit
import StoreToolKit
import ToolKit

extension RestoreCommand {
  private var mode: StoreRestoration.Mode {
    resurrect ? .resurrect(beyond: beyond) : asWriter ? .writer : isNewCluster ? .newCluster : .reader
  }

  func run() throws {
    let (path, reporter) = (try location.resolve().path, MessageReporter())
    let isRepository = file != "-" && access(file + "/", F_OK) == 0
    var snapshot = try number != nil || !isRepository ? SnapshotCatalog.named(file, number: number, reporter) : nil
    if let model { return try restore(model, from: snapshot) }
    if snapshot == nil, isRepository { snapshot = try SnapshotCatalog.newest(in: file, for: path, reporter) }
    // The repository stays locked against thinning.
    defer { withExtendedLifetime(snapshot) {} }
    snapshot?.warnOfFlaws(reporter)
    let source = try ArchiveSource(snapshot?.path ?? file)
    let reader = try BackupReader { try source.read(into: $0) }
    var restoration = StoreRestoration(mode, reporter) { StorePrograms(of: $0) }
    (restoration.isForced, restoration.allowsDamage, restoration.isDryRun) = (isForced, allowsDamage, isDryRun)
    try restoration.check(reader.manifest, name: options.text, keepingKeys: WriteGuard.keepingKeys)
    let inspector = Inspector(allowsDamage: allowsDamage, options) { _ in
      [
        "another backup may be undamaged",
        "--allow-damage leaves out the damaged blocks; peers can send them again",
      ]
    }
    var ownLogs: OwnLogs?
    restoration.inspect = { ownLogs = ownLogs ?? (try? OwnLogs($0)) }
    let restored = try restoration.run(reader, of: snapshot?.repository, to: path, verdict: inspector.judge) {
      try Restored($0, options)
    }
    if !isDryRun, restored != nil {
      try SavedOptions(directory: path).noteCopy(of: reader.manifest.nodeOptions)
    }
    try report(reader.manifest, snapshot?.number, path, restored)
    if resurrect { ownLogs?.warnOfDoubt(at: path) } else { ownLogs?.warnOfLostKeys(at: path) }
    if !isDryRun, !inspector.logs.isEmpty {
      Messages.hint(Remedy(store: path).refetching(inspector.logs))
    }
  }

  /// - Parameter snapshot: nil to search the repository.
  private func restore(_ model: String, from snapshot: StoredSnapshot?) throws {
    let source = try snapshot.map(ModelSource.snapshot) ?? .repository(Repository(file, .read, MessageReporter()))
    let (found, restored) = try ModelRestoration.run(
      model, from: source, into: location.openNode(isReadOnly: false), directory: location.resolve().path,
      timeoutMilliseconds: UInt64(clamping: Settings.timeoutMilliseconds(nil)), isDryRun: isDryRun, MessageReporter())
    let (name, ids, refs) = restored
    let output = Output.standard()
    if options.json {
      try output.line([
        "name": .string(name), "snapshot": .integer(Int64(found.number)), "restored": .bool(!isDryRun),
        "versions": .array(ids.map { .string("\($0)") }), "refs": .array(refs.map { .string($0) }),
      ])
    } else {
      try output.line(
        "\(isDryRun ? "would restore" : "restored") \(counted(ids.count, "version")) of \(name) "
          + "from snapshot \(found.number)" + (refs.isEmpty ? "" : ", with " + refs.joined(separator: ", ")))
    }
    try output.flush()
    guard ids.isEmpty, refs.isEmpty else { return }
    Messages.note(
      "nothing to restore: the cluster already has everything that you requested from snapshot \(found.number)")
    Messages.hint(
      "to restore a version that was deleted before that snapshot, pass "
        + "--model \(SafeText.word(name))@ID or --snapshot NUMBER")
  }

  private func report(_ manifest: BackupManifest, _ number: UInt64?, _ path: String, _ restored: Restored?) throws {
    let output = Output.standard()
    if options.json {
      var object = Setup.members(restored?.keys, restored?.standing, storage: Setup.absolute(path), options)
      if let findings = restored?.newCluster {
        object["oldBaseKey"] = manifest.base.map { .string(options.text($0)) } ?? .null
        object["lackingVersions"] = .array(findings.completeness.lacking.map { .string($0) })
        if isDryRun {
          for name in ["viewKey", "systemKey"] + (findings.keepsKey ? [] : ["baseKey"]) { object[name] = .null }
        }
      }
      if isDryRun, !resurrect {
        // A new node gets new keys each time, so no node will ever have these.
        for name in ["localKey", "rpcKey"] { object[name] = .null }
      }
      object["restored"] = .bool(!isDryRun)
      object["oldLocalKey"] = manifest.local.map { .string(options.text($0)) } ?? .null
      object["oldRpcKey"] = manifest.server.map { .string(options.text($0)) } ?? .null
      object["logs"] = .integer(Int64(manifest.logs.count))
      object["files"] = .integer(Int64(manifest.largeFiles.count))
      object["snapshot"] = number.map { .integer(Int64($0)) }
      object["created"] = .integer(Int64(manifest.created))
      object["options"] = manifest.nodeOptions.map { JSON.array($0.words.map { .string($0) }) } ?? JSON.null
      try output.line(.object(object))
    } else {
      let age = Age.text(since: manifest.created)
      try output.line(
        (number.map { "snapshot \($0): " } ?? "") + "\(manifest.summary), backed up \(age)")
      if isDryRun { try output.line("the backup is intact") }
      if !isDryRun { try output.line("Using storage: \(Setup.absolute(path))") }
      if !isDryRun { try restored?.keys.write(to: output, options) }
      if let old = manifest.nodeOptions {
        try output.line("the old node's options, which are not restored: \(SafeText.line(old.text))")
      }
    }
    try output.flush()
    restored?.standing.schema.own?.warnOfMissingPrograms(in: path)
    restored?.newCluster?.warn()
    if !isDryRun, let restored { advise(manifest, restored) }
  }

  private func advise(_ manifest: BackupManifest, _ restored: Restored) {
    if let server = restored.keys.server, server != manifest.server {
      let old = manifest.server.map { "from \(options.text($0)) " } ?? ""
      Messages.warning("the server key has changed \(old)to \(options.text(server))")
      Messages.hint(
        "give the new key to callers (--server) and other nodes (--peer); if a "
          + "permissions file contains the old key, replace it there"
      )
    }
    guard let old = manifest.local, restored.keys.local != nil else { return }
    switch mode {
    case .reader:
      Messages.hint(
        "the restored store is a new node, which can only read; the old node's local key was \(options.text(old))")
    case .writer:
      if let command = restored.admission {
        Messages.hint("to make the restored node a member, run this on an indexer: `\(command)`")
      }
    case .newCluster:
      restored.newCluster?.advise(restored.keys, options)
      return
    case .resurrect:
      return Messages.hint(
        "the restored node now writes the old node's log: to avoid forking that log, never "
          + "run the old node again, and never restore this backup again")
    }
    guard restored.isAlone else { return }
    Messages.warning(
      "the old node \(options.text(old)) was the only indexer: if it never runs "
        + "again, no node can add the restored node as a writer")
    Messages.hint("if the old node is lost, restore with --new-cluster instead")
  }
}

private struct Restored {
  let keys: Keys
  let standing: Setup.Standing
  /// The command with which an indexer makes the node a writer.
  let admission: String?
  /// Whether the replaced node was the only indexer.
  let isAlone: Bool
  let newCluster: NewCluster?

  /// Nil if the backup holds no database.
  init?(_ outcome: StoreRestoration.Outcome, _ options: OutputOptions) throws {
    guard let node = outcome.node else { return nil }
    let old = outcome.predecessor
    newCluster = outcome.newCluster
    keys = try Keys(node)
    standing = try Setup.Standing(node)
    admission = try node.admission(options.text)
    isAlone = old != nil && node.base.info.indexers.allSatisfy { $0.key == old }
  }
}
