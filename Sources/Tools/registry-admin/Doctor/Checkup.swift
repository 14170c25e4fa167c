import Corestore
import Glibc
import Hypercore
import RegistryNode
import StoreToolKit
import ToolKit

/// The checks of `doctor`, one group of findings after another. They write nothing.
struct Checkup {
  let directory: String
  /// Whether to check all pages and to hash all blocks again, which reads the whole file.
  let isThorough: Bool
  let options: OutputOptions
  let report: (Finding) throws -> Void

  func run(_ location: StoreLocation) throws {
    for finding in Self.programs + [Self.library] + folder + leftovers { try report(finding) }
    guard access(directory, F_OK) == 0, SQLiteLibrary.problem == nil else { return }
    try report(lock)
    let store: Corestore
    do {
      store = try location.open(isReadOnly: true)
    } catch {
      // A store that cannot be opened cannot be checked further, but the secrets are separate files.
      try report(.fail("store", error))
      for finding in secretFiles { try report(finding) }
      return
    }
    try report(durability(location))
    if let problem = try store.placeProblem() { try report(.fail("place", problem)) }
    let isSound = try health(store)
    for finding in secretFiles { try report(finding) }
    try logs(store, Remedy(location))
    // Damaged pages cause further errors, which would only repeat the finding.
    guard isSound else { return }
    if let finding = try? OwnLogs(store)?.finding(at: directory) { try report(finding) }
    try registry(store)
  }

  // MARK: Store

  /// What this configuration guarantees for an acknowledged commit.
  private func durability(_ location: StoreLocation) throws -> Finding {
    try location.resolve().sync == .full
      ? .ok("sync", "each commit is flushed to disk before it is acknowledged")
      : .warn(
        "sync", "--sync is set to normal, so a power failure may undo the newest commits of this node",
        hint: "to prevent that, use --sync full or unset HYPERTOOLS_SYNC")
  }

  private func health(_ store: Corestore) throws -> Bool {
    let health: StoreHealth
    do {
      health = try store.health(isThorough: isThorough)
    } catch {
      try report(.fail("store", error))
      return false
    }
    let size = UInt64(clamping: health.pageCount * health.pageSize)
    try report(
      .ok(
        "store",
        "format version \(health.schemaVersion), \(sizeText(size)), "
          + "\(counted(health.coreCount, "log")), \(counted(health.blockCount, "block"))"
      ))
    for problem in health.problems.prefix(5) {
      try report(
        .fail(
          "pages", .integrity, problem,
          hint:
            "\(here: "registry-admin backup --allow-damage") saves what can be read; or restore another backup"
        ))
    }
    if isThorough, health.problems.isEmpty {
      try report(.ok("pages", "SQLite found no damage in \(health.pageCount) pages"))
    }
    for finding in try schema(store) { try report(finding) }
    let log = UInt64(clamping: health.walSize)
    let limit: UInt64 = 256 << 20
    try report(
      log > limit
        ? .warn(
          "wal", "SQLite's write-ahead log has grown to \(sizeText(log))",
          hint:
            "look for a process that has been reading for very long: it keeps SQLite from emptying its write-ahead log")
        : .ok("wal", "SQLite's write-ahead log takes \(sizeText(log))"))
    let disk = space(UInt64(clamping: health.freeDiskSpace), store: size)
    try report(disk)
    if health.problems.isEmpty, let finding = history(store, isShort: disk.result != .ok) { try report(finding) }
    try report(.ok("drafts", "\(health.draftCount) drafts (the newest parts of views, not signed yet)"))
    try report(
      health.hasPrimaryKey
        ? .ok("seed", "the store's secret key (secrets/seed) is present and belongs to the store")
        : .fail(
          "seed", .localIO, "the store's secret key is missing: \(directory)/secrets/seed",
          hint: "restore the store's secrets folder: without the secrets, the node cannot write to its own logs"))
    return health.problems.isEmpty
  }

  private func space(_ free: UInt64, store: UInt64) -> Finding {
    let text = "\(sizeText(free)) free"
    if free < 16 << 20 {
      return .fail("disk", .localIO, text, hint: "free some space: writes will soon fail, if they do not fail already")
    }
    if free < max(store, 512 << 20) {
      return .warn("disk", text, hint: "free some disk space, until the free space is at least the size of the store")
    }
    return .ok("disk", text)
  }

  /// How much of the store a compaction would free; nil if that is too little to mention.
  ///
  /// - Parameter isShort: whether the disk has little room left.
  private func history(_ store: Corestore, isShort: Bool) -> Finding? {
    // The check of the registry reports a store that has none, or whose registry cannot be opened.
    guard let size = try? store.read({ try RegistryNode(store).historySize() }), size.isNotable else { return nil }
    let text = QuotedCommand.aimingAll(in: size.advice(), at: .here)
    return Finding(check: "history", result: isShort ? .warn : .ok, text: text, isNotice: true)
  }

  // MARK: Logs

  private func logs(_ store: Corestore, _ remedy: Remedy) throws {
    let names = try LogNames(store)
    let records = try store.cores()
    var progress = Progress("hashed", total: try records.reduce(0) { try $0 + store.length(of: $1) })
    var isSound = true
    var blocks: UInt64 = 0
    for record in records {
      let name = names[record.key] ?? options.text(record.key)
      do {
        var problem: String?
        if isThorough {
          let check = try LogCheck(record, in: store) { progress.advance(by: $0) }
          blocks += check.blocks
          problem = check.problems.first?.text
        } else if try !store.read({ try store.get(key: record.key, isReadOnly: true).isHeadSound() }) {
          problem = "the log is damaged: its newest signature does not match its stored data"
        }
        if let problem {
          isSound = false
          let hints = remedy.hints(for: [name])
          try report(.fail("log", .integrity, "\(name): \(problem)", hint: hints.joined(separator: "; ")))
        } else if record.isFrozen {
          isSound = false
          try report(
            .fail(
              "log", .integrity,
              "the log \(name) is forked: two conflicting histories of it were "
                + "signed, so it is frozen and accepts no more blocks",
              hint: "\(here: "hc-log verify \(name)") shows the details; to recover, restore a backup"))
        }
        for file in try store.lostFiles(of: record.key) where file.condition != .damaged {
          guard let problem = file.problem else { continue }
          try report(
            .warn(
              "log", "\(name): \(problem)",
              hint: "\(here: "hc-drive info") says how to make the file available to the store again"))
        }
      } catch let error as any ToolErrorConvertible {
        isSound = false
        try report(.fail("log", error))
      }
    }
    guard isSound else { return }
    try report(
      .ok(
        "logs",
        isThorough
          ? "\(counted(records.count, "log")), \(counted(blocks, "block")): all hashes and signatures are correct"
          : "\(counted(records.count, "log")): the newest signature of each log is correct"))
  }

  // MARK: Registry

  private func registry(_ store: Corestore) throws {
    do {
      let answer = LiveStatus.ask(directory: directory)
      let node = try store.read { try NodeReport(RegistryNode(store), directory: directory, live: answer, options) }
      for finding in RegistryFindings(report: node, options: options).all { try report(finding) }
    } catch RegistryNodeError.notInitialized {
      try report(.warn("registry", "the store holds no registry", hint: "\(here: "registry-admin init") creates one"))
    } catch {
      try report(.fail("registry", error))
    }
  }
}

extension Hypercore {
  /// Whether the tree hash and the signature of the head match the stored roots. Reads no blocks.
  fileprivate func isHeadSound() throws -> Bool {
    let head = try head()
    guard head.length > 0 else { return true }
    guard let tree = try? MerkleTree(roots: roots(), length: head.length, fork: head.fork) else { return false }
    return tree.hash == head.rootHash && Verifier(key: key, manifest: manifest).accepts(tree, signature: head.signature)
  }
}
