import Autobase
import CompactEncoding
import Corestore
import HypercoreArchive
import HypercoreCrypto
import JSON
import Registry
import RegistryNode
import RegistryToolKit
import StoreToolKit
import ToolKit

extension RestoreCommand {
  enum Mode {
    /// A new node that only reads.
    case reader
    /// A new node that replaces the old one as a writer.
    case writer
    /// The old node itself.
    case resurrect(beyond: UInt64?, isForced: Bool)
    /// A new node that is the only member.
    case newCluster
  }

  private var mode: Mode {
    resurrect
      ? .resurrect(beyond: beyond, isForced: isForced) : asWriter ? .writer : isNewCluster ? .newCluster : .reader
  }

  func run() throws {
    let path = try location.resolve().path
    let snapshot = try Repository.snapshot(at: file, number: number)
    // The repository stays locked against thinning.
    defer { withExtendedLifetime(snapshot) {} }
    snapshot?.warnOfFlaws()
    if let model {
      guard let snapshot else { throw Repository.NotARepository(path: file) }
      return try ModelRestoration.run(model, from: snapshot, self)
    }
    let source = try ArchiveSource(snapshot?.path ?? file)
    let reader = try BackupReader { try source.read(into: $0) }
    try check(reader.manifest)
    let inspector = Inspector(allowsDamage: allowsDamage, options) { _ in
      [
        "another backup may be undamaged",
        "--allow-damage leaves out the damaged blocks; peers can send them again",
      ]
    }
    func restoration(to path: String) throws -> Restoration {
      var restoration = try Restoration(reader, to: path, verdict: inspector.judge)
      if let snapshot { restoration.copyFile = { try copy($0, of: snapshot, to: $1) } }
      return restoration
    }
    func restored() throws -> (Restored?, OwnLogs?) {
      do { return try restore(restoration(to: path)) } catch let error as BackupError {
        guard isDryRun, error.isTaken else { throw error }
        // Check the archive anyway, next to the place that is taken.
        _ = try restore(restoration(to: path + ".dry-run"))
        Messages.note("the archive is sound, but cannot be restored to \(path)")
        throw error
      }
    }
    let (restored, ownLogs) = try restored()
    try report(reader.manifest, snapshot?.number, path, restored)
    if isResurrection { ownLogs?.warnOfDoubt(at: path) } else { ownLogs?.warnOfLostKeys(at: path) }
    if !isDryRun, !inspector.logs.isEmpty {
      Messages.hint(Remedy(store: path).refetching(inspector.logs))
    }
  }

  private func copy(_ file: LargeFile, of snapshot: StoredSnapshot, to path: String) throws {
    if try file.copy(from: snapshot.repository, to: path) { return }
    guard !allowsDamage else { return Messages.warning(snapshot.loss(of: file)) }
    throw ToolError(
      .integrity, snapshot.loss(of: file), hint: "--allow-damage leaves the file out; peers can send it again")
  }

  private func restore(_ restoration: Restoration) throws -> (Restored?, OwnLogs?) {
    switch mode {
    case .reader, .writer:
      try restoration.asNewNode(isRehearsal: isDryRun) { store in
        let ownLogs = try? OwnLogs(store)
        guard try RegistryNode.baseKey(in: store) != nil else { return (nil, ownLogs) }
        let writers = try Autobase.renewLocalWriter(in: store.namespace(RegistryNode.namespace))
        let node = try RegistryNode.forTool(store)
        if case .writer = mode { try node.follow(writers.old) }
        return (try Restored(node, follows: writers.old, options), ownLogs)
      }
    case .newCluster:
      try NewCluster.make(restoration, isRehearsal: isDryRun) { node, ownLogs, findings in
        var restored = try Restored(node, follows: nil, options)
        restored.newCluster = findings
        return (restored, ownLogs)
      }
    case .resurrect:
      try restoration.asItWas(isRehearsal: isDryRun) { store in
        let ownLogs = try? OwnLogs(store)
        guard try RegistryNode.baseKey(in: store) != nil else { return (nil, ownLogs) }
        let node = try RegistryNode.forTool(store)
        // Even with --force: if there are other writers, ask them before the node writes.
        if try node.hasOtherWriters() {
          try node.base.beginRecovery()
        } else if (try? node.settings().stamp()) != nil {
          // No other member can send later removals.
          Messages.warning("grants and retention rules that were removed after the backup are in force again")
          Messages.hint("check `registry-admin grants` and `registry-admin retention` before you start the node")
        }
        return (try Restored(node, follows: nil, options), ownLogs)
      }
    }
  }

  // MARK: Refusing

  private func check(_ manifest: BackupManifest) throws {
    switch mode {
    case .reader: return
    case .writer:
      if manifest.base == nil {
        throw ToolError(
          .refused, "the backup holds no registry, so there is no writer to replace", hint: WriteGuard.keepingKeys)
      }
    case .newCluster:
      guard manifest.base != nil else {
        throw ToolError(.refused, "the backup holds no registry", hint: WriteGuard.keepingKeys)
      }
      guard isForced || isDryRun else {
        throw ToolError(
          .refused,
          "a new cluster needs --force: it gives up all that was written after the backup, \(Age.text(since: manifest.created))",
          hint: "if any node is left, `registry-admin recover-quorum` there loses less")
      }
    case .resurrect(let beyond, let isForced): try checkResurrection(manifest, beyond, isForced)
    }
  }

  private func checkResurrection(_ manifest: BackupManifest, _ beyond: UInt64?, _ isForced: Bool) throws {
    guard let log = manifest.localLog else {
      guard manifest.hasSecrets else {
        throw ToolError(.refused, "the backup holds no secrets, so its logs cannot be written again")
      }
      guard !isForced else { return }
      throw ToolError(
        .refused, "bringing back a store needs --force", hint: "give it only if the old store is never written again")
    }
    guard manifest.hasSecrets else {
      throw ToolError(
        .refused, "the backup holds no secrets: the writer \(options.text(log.key)) cannot be brought back",
        hint: "restore it as a new node with --as-writer")
    }
    let length = "the backup has \(counted(log.length, "block")) of its log"
    let advice = [
      "if any peer has more of its log, the next block would fork the log, which ruins it permanently",
      "`registry-admin status --json` on each other node shows how much it has: storedLength of \(options.text(log.key))",
      "it is safer to restore a new node with --as-writer, which takes the old one's place",
    ]
    guard let beyond else {
      throw ToolError(
        .refused,
        "bringing back a writer needs --beyond, the longest length of its log that any peer has; \(length)",
        hints: advice)
    }
    guard beyond <= log.length else {
      throw ToolError(
        .refused, "a peer has \(counted(beyond, "block")) of the writer's log, but \(length)", hints: advice)
    }
    guard isForced else {
      throw ToolError(
        .refused, "bringing back a writer needs --force; \(length)",
        hints: ["give it only after you asked all peers, and if the old node never runs again"] + advice)
    }
  }

  // MARK: Telling

  private var isResurrection: Bool { if case .resurrect = mode { true } else { false } }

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
      if isDryRun, !isResurrection {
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
      try output.line(.object(object))
    } else {
      let age = Age.text(since: manifest.created)
      try output.line(
        (number.map { "snapshot \($0): " } ?? "") + "\(manifest.summary), backed up \(age)")
      if isDryRun { try output.line("the archive is sound") }
      if !isDryRun { try output.line("Using storage: \(Setup.absolute(path))") }
      if !isDryRun { try restored?.keys.write(to: output, options) }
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
        "give the new one to callers (--server) and other nodes (--peer); "
          + "if a permissions file names the old one, replace it there"
      )
    }
    guard let old = manifest.local, restored.keys.local != nil else { return }
    switch mode {
    case .reader: Messages.hint("this is a new node that can only read; \(options.text(old)) was the old one")
    case .writer:
      if let command = restored.admission { Messages.hint("run this on an indexer: `\(command)`") }
      guard restored.isAlone else { return }
      Messages.warning("\(options.text(old)) was the only indexer: if it never runs again, no other node can do that")
      Messages.hint("if it is lost, restore with --new-cluster instead")
    case .newCluster: restored.newCluster?.advise(restored.keys, options)
    case .resurrect: Messages.hint("the old node must never run again, and this backup must not be restored again")
    }
  }
}

private struct Restored {
  let keys: Keys
  let standing: Setup.Standing
  /// The command with which an indexer makes the node a writer.
  let admission: String?
  /// Whether the replaced node was the only indexer.
  let isAlone: Bool
  var newCluster: NewCluster?

  init(_ node: RegistryNode, follows old: Fixed32?, _ options: OutputOptions) throws {
    keys = try Keys(node)
    standing = try Setup.Standing(node)
    admission = try node.admission(options.text)
    isAlone = old != nil && node.base.info.indexers.allSatisfy { $0.key == old }
  }
}
