import Autobase
import Basics
package import ByteCoding
package import Corestore
package import HypercoreArchive
package import Registry
package import RegistryNode
import Remedies

/// Makes a store of a backup file or a snapshot.
package struct StoreRestoration {
  package enum Mode {
    /// A new node that only reads.
    case reader
    /// A new node that replaces the old one as a writer.
    case writer
    /// The old node itself.
    ///
    /// - Parameter beyond: the longest length of its log that any peer has.
    case resurrect(beyond: UInt64?)
    /// A new node that is the only member.
    case newCluster
  }

  /// The restored store, before it is moved into place.
  package struct Outcome {
    /// Nil if the backup holds no database.
    package var node: RegistryNode?
    /// The log of the old node, if the new one has another and is no cluster of its own.
    package var predecessor: Fixed32?
    package var newCluster: NewCluster?
  }

  package let mode: Mode
  package var isForced = false, allowsDamage = false, isDryRun = false
  /// Gets the store before a node is opened on it: with its old keys if these are given up later, and with its final ones.
  package var inspect: (Corestore) -> Void = { _ in }
  private let reporter: any BackupReporter
  private let programs: (Corestore) -> (any OperationPrograms)?

  package init(
    _ mode: Mode, _ reporter: any BackupReporter, programs: @escaping (Corestore) -> (any OperationPrograms)?
  ) {
    (self.mode, self.reporter, self.programs) = (mode, reporter, programs)
  }

  /// - Parameters:
  ///   - repository: that of a snapshot.
  ///   - verdict: decides whether to restore a store with damaged blocks.
  package func run<R>(
    _ reader: BackupReader, of repository: Repository?, to path: String, verdict: @escaping StoreInspection.Verdict,
    describe: (Outcome) throws -> R
  ) throws -> R {
    func restore(to path: String) throws -> R {
      var restoration = try Restoration(reader, to: path, verdict: verdict)
      if let repository {
        restoration.repository = repository
        restoration.onLoss = { [allowsDamage, reporter] file in
          if allowsDamage { return reporter.warning(repository.loss(of: file)) }
          throw BackupFailure(
            .integrity, repository.loss(of: file),
            hint: "pass --allow-damage to restore without this file; the node can download it from its peers later")
        }
      }
      return try finish(restoration, describe)
    }
    do { return try restore(to: path) } catch let error as BackupError where isDryRun && error.isTaken {
      // Check the archive anyway, next to the place that is taken.
      _ = try restore(to: path + ".dry-run")
      reporter.note("the archive is intact, but cannot be restored to \(path)")
      throw error
    }
  }

  private func finish<R>(_ restoration: Restoration, _ describe: (Outcome) throws -> R) throws -> R {
    switch mode {
    case .reader, .writer:
      try restoration.asNewNode(isRehearsal: isDryRun) { store in
        inspect(store)
        guard try RegistryNode.baseKey(in: store) != nil else { return try describe(Outcome()) }
        let writers = try Autobase.renewLocalWriter(in: store.namespace(RegistryNode.namespace))
        let node = try open(store)
        if case .writer = mode { try node.follow(writers.old) }
        try node.doubtPrivacy()
        return try describe(Outcome(node: node, predecessor: writers.old))
      }
    case .newCluster:
      try NewCluster.make(restoration, by: self) { try describe(Outcome(node: $0, newCluster: $1)) }
    case .resurrect:
      try restoration.asItWas(isRehearsal: isDryRun) { store in
        inspect(store)
        guard try RegistryNode.baseKey(in: store) != nil else { return try describe(Outcome()) }
        let node = try open(store)
        // Even with --force: if there are other writers, ask them before the node writes.
        if try node.hasOtherWriters() {
          try node.base.beginRecovery()
          try node.doubtPrivacy()
          return try describe(Outcome(node: node))
        }
        try close(node, whoseBackupWas: node.privacy())
        // No other member remembers that the database has had backups.
        if let directory = node.directory { try LastBackup.noteRestore(of: node.base.key, in: directory) }
        if (try? node.settings().stamp()) != nil {
          // No other member can send later removals.
          reporter.warning("grants and retention rules that were removed after the backup are in force again")
          reporter.hint(
            "check \(here: "registry-admin grants") and \(here: "registry-admin retention") before you start the node")
        }
        return try describe(Outcome(node: node))
      }
    }
  }

  /// Makes a restored database private that has no other member. It may have become private after the backup, and no node
  /// is left that could say so.
  func close(_ node: RegistryNode, whoseBackupWas privacy: Privacy) throws {
    try node.adopt(node.privacy().turned(private: true))
    guard !privacy.isPrivate, !isDryRun else { return }
    reporter.warning(
      "the restored database is private as a precaution, although it was public at the time of the backup")
    reporter.hint("\(here: "registry-admin privacy public") lets everybody read it again")
  }

  func programs(of store: Corestore) -> (any OperationPrograms)? { programs(store) }

  func open(_ store: Corestore) throws -> RegistryNode {
    try RegistryNode(store, bootstrap: nil, founding: nil, programs: programs(store), applier: .rule)
  }

  /// Refuses a backup that does not fit the mode, or a mode that needs the operator's word. Call this first.
  ///
  /// - Parameters:
  ///   - name: formats a key.
  ///   - keepingKeys: how to restore a store without a database so that it can write its logs.
  package func check(_ manifest: BackupManifest, name: (Fixed32) -> String, keepingKeys: String) throws {
    switch mode {
    case .reader: return
    case .writer:
      if manifest.base == nil {
        throw BackupFailure(
          .refused, "--as-writer replaces a member of a database, but the backup contains no database",
          hint: keepingKeys)
      }
    case .newCluster:
      guard manifest.base != nil else {
        throw BackupFailure(.refused, "the backup holds no registry", hint: keepingKeys)
      }
      guard isForced || isDryRun else {
        throw BackupFailure(
          .refused,
          "--new-cluster requires --force, because it discards everything that was written "
            + "after the backup was made (\(Age.text(since: manifest.created)))",
          hint: "if any node of the old cluster is left, run `registry-admin recover-quorum` "
            + "on that node instead, which loses less data")
      }
    case .resurrect(let beyond): try checkResurrection(manifest, beyond, name)
    }
  }

  private func checkResurrection(_ manifest: BackupManifest, _ beyond: UInt64?, _ name: (Fixed32) -> String) throws {
    guard let log = manifest.localLog else {
      guard manifest.hasSecrets else {
        throw BackupFailure(
          .refused,
          "cannot use --resurrect: the backup does not contain the secret keys that "
            + "the restored store would need to write to its logs")
      }
      guard !isForced else { return }
      throw BackupFailure(
        .refused, "restoring a store with --resurrect requires --force",
        hint: "pass --force only if nothing will ever write to the old store again")
    }
    guard manifest.hasSecrets else {
      throw BackupFailure(
        .refused, "the backup contains no secret keys, so --resurrect cannot bring back the writer \(name(log.key))",
        hint: "restore the backup as a new node with --as-writer")
    }
    let length = "the backup has \(counted(log.length, "block")) of that log"
    let advice = [
      "if a peer has blocks of the old node's log that the backup lacks, the restored node would "
        + "write different blocks in their place, which ruins the log permanently",
      "to see how many blocks of the old node's log each peer has, run `registry-admin status --json` "
        + "at every other node, and read the field storedLength of \(name(log.key))",
      "it is safer to restore with --as-writer, which creates a new node that replaces the old writer",
    ]
    guard let beyond else {
      throw BackupFailure(
        .refused,
        "--resurrect requires --beyond LENGTH, where LENGTH is the largest number of "
          + "blocks that any peer has of the old node's log; \(length)",
        hints: advice)
    }
    guard beyond <= log.length else {
      throw BackupFailure(
        .refused,
        "cannot resurrect the old node: according to --beyond, a peer has "
          + "\(counted(beyond, "block")) of the old node's log, but \(length)", hints: advice)
    }
    guard isForced else {
      throw BackupFailure(
        .refused,
        "--resurrect requires --force, because it can ruin the old node's log if "
          + "a peer has more blocks than the backup; \(length)",
        hints: ["pass --force only after you have checked all peers, and only if the old node will never run again"]
          + advice)
    }
  }
}
