import Basics
import ByteCoding
import HubProtocol
import Models
import Pipelines
import Registry
import RegistryNode
import Transport
import Upstream

/// Batches the files fetched from the upstream, and publishes them in the background with the node's own permissions.
final class MirrorWriter: Sendable {
  struct Content {
    let hash: Fixed32
    let source: DriveUpdate.Source
  }

  private struct Key: Hashable {
    let name: String
    let commit: VersionID
  }

  private struct State {
    var pending: [Key: PendingCommit] = [:]
    var (isRunning, isEnding) = (false, false)
    /// The bytes that tags protect from eviction, by model.
    var taggedByteCounts: [String: UInt64] = [:]
    /// Cached results for commits that the upstream has lost or not answered for, each with its expiry time.
    var probes: [Key: (isLost: Bool?, end: UInt64)] = [:]
    var shortage: String?
    /// The files of commits whose lists are still on their way.
    var unlisted: [Key: [FileList.File: Content]] = [:]
    var observer: @Sendable (String, VersionID) -> Void = { _, _ in }
    /// ``PendingCommit/additionCount`` of the commits that were published lately.
    var additions: [Key: (count: Int, time: UInt64)] = [:]
  }

  private let readerPool: StoreReaderPool
  private let uploads: Uploads
  private let kept: KeptCommits
  private let uses: UseReporter
  private let state = Monitor(State())

  init(_ readerPool: StoreReaderPool, _ uploads: Uploads, _ kept: KeptCommits, _ uses: UseReporter) {
    (self.readerPool, self.uploads, self.kept, self.uses) = (readerPool, uploads, kept, uses)
  }

  // MARK: Pending commits

  func hasUnsigned(_ name: String) -> Bool { state.wait().pending.keys.contains { $0.name == name } }

  /// A commit that only waits with files is found in the signed view instead, unless it was deleted.
  func snapshot(_ name: String, _ revision: String) -> HubSnapshot? {
    state.wait().pending.first { key, pending in
      key.name == name && (!pending.revisions.isEmpty || pending.hasNewDoubts)
        && (pending.revisions.contains(revision) || pending.snapshot.isNamed(by: revision))
    }?.value.snapshot
  }

  /// Waits until the move of a branch is published, or given up.
  func awaitMove(of branch: NamedRevision, milliseconds: UInt64) {
    _ = state.wait(milliseconds: milliseconds) {
      !$0.pending.contains { $0.key.name == branch.name && $0.value.revisions.contains(branch.revision) }
    }
  }

  /// Has `observer` called whenever files of a commit were published.
  func observe(_ observer: @escaping @Sendable (String, VersionID) -> Void) { state.change { $0.observer = observer } }

  /// A commit that is pending or signed.
  func commit(_ name: String, _ id: VersionID) throws -> Mirrored? {
    try snapshot(name, "\(id)").map { try kept.commit(name, $0) } ?? kept.commit(name, id)
  }

  /// The unsigned files of each commit.
  func files(of name: String) -> [VersionID: [FileList.File]] {
    Dictionary(
      uniqueKeysWithValues: state.wait().pending.filter { $0.key.name == name }.map {
        ($0.commit, Array($1.files.keys))
      })
  }

  func content(of file: FileList.File, in name: String) -> Content? {
    contents(of: name).joined().first { $0.key.content == file.content && $0.key.byteCount == file.byteCount }?.value
  }

  private func contents(of name: String) -> [[FileList.File: Content]] {
    let now = state.wait()
    return now.pending.filter { $0.key.name == name }.map(\.value.files)
      + now.unlisted.filter { $0.key.name == name }.values
  }

  func requireRoom(
    for file: FileList.File, beside others: UInt64, in name: String, _ upstream: UpstreamSettings
  ) throws(HubError) {
    let now = state.wait()
    let waiting = now.pending.filter { $0.key.name == name }.flatMap(\.value.files.keys).map(\.byteCount)
    func fits(beside tagged: [String: UInt64]) -> Bool {
      (waiting + tagged.filter { $0.key != name }.values).reduce(file.byteCount + others, +) <= upstream.byteCount
    }
    if fits(beside: now.taggedByteCounts) { return }
    // A tag or a held branch may have been deleted since the last publication.
    if fits(beside: [:]), let tagged = try? readerPool.now({ try MirrorEviction($0, newest: nil).taggedByteCounts }) {
      state.change { $0.taggedByteCounts = tagged }
      if fits(beside: tagged) { return }
    }
    throw HubError(
      507,
      "no room for \(file.path): the mirrors would exceed "
        + "\(sizeText(upstream.byteCount)), the limit of `rpc-serve --upstream-keep`. "
        + "Mirrored commits with a tag or a manually set branch are never evicted to make room")
  }

  func add(_ name: String, _ snapshot: HubSnapshot, as revision: String) {
    state.change { state in
      for key in state.pending.keys where key.name == name { state.pending[key]?.revisions.remove(revision) }
    }
    change(name, snapshot) { $0.revisions.insert(revision) }
  }

  func add(_ file: FileList.File, _ content: Content, to commit: Mirrored) {
    let (name, keptCount, settings) = (commit.name, commit.kept?.files.count ?? 0, readerPool.settings)
    let key = Key(name: name, commit: commit.snapshot.commit)
    if commit.listDownload != nil { state.change { $0.unlisted[key, default: [:]][file] = content } }
    commit.withWholeList { [self] snapshot in
      defer { state.change { $0.unlisted[key] = nil } }
      guard let snapshot, HubSnapshot.obstacle(toStoring: file.path) == nil else {
        return uploads.release([content.hash])
      }
      guard state.wait().pending[key]?.files[file] == nil else { return }
      change(name, snapshot) { pending in
        (pending.files[file], pending.keptCount) = (content, max(keptCount, pending.keptCount))
        guard pending.isSmallAddition else { return }
        let room = min(settings.uploadByteCount, settings.upstream?.byteCount ?? 0) / 16
        pending.isBulky = pending.files.keys.reduce(0) { $0 + $1.byteCount } > room
      }
    }
  }

  func doubt(_ file: FileList.File, in commit: Mirrored) {
    commit.withWholeList { [self, name = commit.name] snapshot in
      guard let snapshot else { return }
      change(name, snapshot) { pending in
        pending.snapshot.doubted.insert(file.tag)
        pending.hasNewDoubts = true
      }
    }
  }

  private func change(_ name: String, _ snapshot: HubSnapshot, _ body: (inout PendingCommit) -> Void) {
    state.change { state in
      let (key, now) = (Key(name: name, commit: snapshot.commit), TransportLoop.now)
      state.additions = state.additions.filter { now < $0.value.time + PendingCommit.longestDelay }
      var pending =
        state.pending.removeValue(forKey: key)
        ?? PendingCommit(snapshot, additionCount: state.additions[key]?.count ?? 0, at: now)
      pending.noteChange(at: now)
      body(&pending)
      state.pending[key] = pending
      if !state.isRunning { state.isRunning = (try? WorkerThread.detach { [self] in run() }) != nil }
    }
  }

  /// Publishes the pending commits at shutdown, and warns about those that are not signed in time.
  func finish(within milliseconds: UInt64) {
    state.change { $0.isEnding = true }
    let rest = state.wait(milliseconds: milliseconds) { $0.pending.values.allSatisfy { $0.failure != nil } }
    for name in Set(rest.pending.keys.map(\.name) + rest.unlisted.keys.map(\.name)) {
      readerPool.settings.warn(
        "the newest mirrored files of \(name) must be fetched again, because the "
          + "node shut down before the write that adds them was signed")
    }
  }

  // MARK: Publishing

  private func run() {
    while let (key, pending) = next() {
      do {
        var fitting = pending
        if !pending.files.isEmpty, !hasRoom(for: key, pending) {
          // Without these files, a branch must stay at the commit that has its own.
          fitting.files = [:]
          fitting.revisions = try pending.revisions.filter { try !hasRef(key.name, $0) }
        }
        // Files must not bring back a mirror that was deleted meanwhile.
        if try !pending.revisions.isEmpty || hasRef(key.name, Mirror.branch(of: key.commit)) {
          try publish(key.name, fitting)
        }
        uploads.release(Set(pending.files.values.map(\.hash)))
        settle(key, pending)
        if !fitting.files.isEmpty { state.wait().observer(key.name, key.commit) }
        makeRoom(for: key)
      } catch {
        let problem = error as? HubError ?? readerPool.settings.explain(error)
        if problem.text != pending.failure {
          readerPool.settings.warn(
            "the fetched files of \(key.name) are not stored\(problem.status == 400 ? "" : " yet"): \(problem.text)")
        }
        if problem.status == 400 { uploads.release(Set(pending.files.values.map(\.hash))) }
        state.change { state in
          guard var rest = state.pending.removeValue(forKey: key), problem.status != 400 else { return }
          rest.fail(problem.text, isAboutFiles: error is HubError || error is VersionMismatch, at: TransportLoop.now)
          state.pending[key] = rest
        }
      }
    }
  }

  private func hasRef(_ name: String, _ ref: String) throws -> Bool {
    try readerPool.now { try $0.notes.ref(name, ref) != nil }
  }

  private func next() -> (Key, PendingCommit)? {
    while true {
      let (first, isEnding) = state.change { state in
        state.isRunning = !state.pending.isEmpty
        return (state.pending.min { $0.value.due < $1.value.due }, state.isEnding)
      }
      guard let (key, pending) = first else { return nil }
      guard case let now = TransportLoop.now, pending.due > now, !isEnding || pending.failure != nil else {
        return (key, pending)
      }
      _ = state.wait(milliseconds: pending.due - now) {
        $0.isEnding != isEnding || $0.pending.values.contains { $0.due < pending.due }
      }
    }
  }

  private func settle(_ key: Key, _ done: PendingCommit) {
    state.change { state in
      let (count, now) = (done.additionCount + (done.isSmallAddition ? 1 : 0), TransportLoop.now)
      if count > 0 { state.additions[key] = (count, now) }
      guard var rest = state.pending.removeValue(forKey: key), rest.changeCount != done.changeCount else { return }
      rest.subtract(done, at: now)
      rest.additionCount = count
      state.pending[key] = rest
    }
  }

  private func publish(_ name: String, _ pending: PendingCommit) throws {
    let options = pending.snapshot.publishing(as: pending.revisions)
    let publisher = try Publisher(name, options, readerPool.ownAccess())
    let update = try DriveUpdate(of: name, branch: options.branch, readerPool, uploads)
    var lists: Set<Fixed32> = []
    defer { uploads.release(lists) }
    _ = try publisher.run { parent, registry in
      let head = try registry.notes.ref(name, options.branch) == nil ? nil : parent?.version
      let signed = try head.flatMap(kept.snapshot)
      var (snapshot, sources) = (signed ?? pending.snapshot, [Fixed32: DriveUpdate.Source]())
      var files = Dictionary((head?.files ?? []).map { (ExactText($0.path), $0) }) { first, _ in first }
      func put(_ path: String, _ content: Content) {
        files[path] = ModelVersion.File(
          path: path, kind: .plain, byteCount: content.source.byteCount, hash: content.hash)
        sources[content.hash] = content.source
      }
      snapshot.doubted.formUnion(pending.snapshot.doubted)
      if snapshot.doubted != signed?.doubted {
        let bytes = snapshot.encoded()
        let hash = try uploads.receive(UInt64(bytes.count), expected: nil) { try bytes.withUnsafeBytes($0) }
        guard let item = uploads[.content(hash)] else {
          throw HubError(507, "the node has no room for the list of files")
        }
        lists.insert(hash)
        put(Mirror.listPath, Content(hash: hash, source: .upload(item)))
      }
      for (file, content) in pending.files where snapshot[file.path] == file { put(file.path, content) }
      // Add the files whose contents are stored already: a client requests only what its cache lacks, and this commit
      // must outlast earlier ones.
      let missing = snapshot.storableFiles.filter { files[$0.path] == nil }
      let others = state.wait().pending.filter { $0.key.name == name && $0.key.commit != snapshot.commit }.map(
        \.value.files)
      let arrived = Dictionary((others + [pending.files]).joined().map { ($0.key.tag, $0.value) }) { first, _ in first }
      let duplicates =
        try pending.sharesFiles ? kept.duplicates(of: missing, in: name) : [:]
      var room = ModelVersion.maximumSize - 4_096 - files.keys.reduce(0) { $0 + $1.text.utf8.count + 44 }
      for file in missing {
        guard let content = arrived[file.tag] ?? duplicates[file], content.source.byteCount == file.byteCount else {
          continue
        }
        room -= file.path.utf8.count + 44
        if room > 0 { put(file.path, content) }
      }
      try Publication.checkSize(ofPaths: files.keys.map(\.text.utf8.count))
      var version = try update.write(files.sorted { $0.key < $1.key }.map(\.value), from: sources, or: head)
      (version.message, version.author) = (snapshot.message(for: version), head?.author ?? Mirror.author)
      return version
    }
  }

  // MARK: The limit

  private func room(for key: Key, incoming: [Fixed32: UInt64] = [:]) throws -> MirrorEviction {
    var room = try readerPool.now { try MirrorEviction($0, newest: (key.name, key.commit)) }
    guard let upstream = readerPool.settings.upstream else { return room }
    try room.plan(limit: upstream.byteCount, incoming: incoming, uses: uses.all) {
      isLost(Key(name: $0, commit: $1), upstream)
    }
    return room
  }

  private func isLost(_ key: Key, _ upstream: UpstreamSettings) -> Bool? {
    if let known = state.wait().probes[key], TransportLoop.now < known.end { return known.isLost }
    // All publishing waits for this probe, so its timeout is short.
    let answer = Monitor(Result<Bool, HubError>?.none)
    try? WorkerThread.detach { [self] in
      let result = Result { try upstream.stillGives(key.name, kept.commit(key.name, key.commit), key.commit) }
      answer.change { $0 = result.mapError(readerPool.problem) }
    }
    let result = answer.wait(milliseconds: TimeScale.scaled(UInt64(8_000))) { $0 != nil }
    let isLost = (try? result?.get()).map { !$0 }
    guard isLost != false else { return false }
    state.change { $0.probes[key] = (isLost, TransportLoop.now + TimeScale.scaled(UInt64(60_000))) }
    guard isLost == nil else { return true }
    let cause = if case .failure(let error) = result { error.text } else { "the upstream does not answer" }
    let text =
      "not evicting the mirror \(key.name)@\(key.commit.short) despite the --upstream-keep limit, because it "
      + "may be the last copy. Cannot check whether the upstream still has that commit: \(cause)"
    readerPool.settings.warn(text)
    UpstreamNote.full.leave(text, in: readerPool.settings.directory)
    return nil
  }

  private func hasRoom(for key: Key, _ pending: PendingCommit) -> Bool {
    let sizes = Dictionary(pending.files.values.map { ($0.hash, $0.source.byteCount) }) { $1 }
    // Ignore an error here; `makeRoom` reports it.
    guard let room = try? room(for: key, incoming: sizes) else { return true }
    guard room.isFull else {
      if !room.isBlocked { UpstreamNote.full.leave(nil, in: readerPool.settings.directory) }
      return true
    }
    let text =
      "files of \(HubName.id(of: key.name)) are served but not stored, because the --upstream-keep limit is "
      + "reached. Mirrors that the upstream no longer has, such as "
      + "\(room.lostNames.sorted().prefix(3).joined(separator: ", ")), are never evicted; delete some of them, "
      + "or raise the limit"
    if state.change({ exchange(&$0.shortage, with: text) }) != text { readerPool.settings.warn(text) }
    UpstreamNote.full.leave(text, in: readerPool.settings.directory)
    return false
  }

  private func makeRoom(for key: Key) {
    do {
      let room = try room(for: key)
      state.change { $0.taggedByteCounts = room.taggedByteCounts }
      try room.drop(readerPool.ownAccess(), warn: readerPool.settings.warn)
    } catch {
      readerPool.settings.warn(
        "cannot evict old mirrors to stay within --upstream-keep: \(readerPool.settings.explain(error).text)")
    }
  }
}
