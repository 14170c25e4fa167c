import Basics
import ByteCoding
import HubProtocol
import Models
import Pipelines
import Registry
import RegistryNode
import Transport
import Upstream

/// Gathers what was fetched from the upstream, and publishes it in the node's own name. No reader waits for that.
final class MirrorWriter: Sendable {
  struct Content {
    let hash: Fixed32
    let source: DriveUpdate.Source
  }

  private struct Key: Hashable {
    let name: String
    let commit: VersionID
  }

  /// What is not signed yet of a commit.
  private struct News {
    var snapshot: HubSnapshot
    var revisions: Set<String> = []
    var files: [FileList.File: Content] = [:]
    var changeCount = 0
    /// When it is published if nothing more comes, and at the latest.
    var time: (quiet: UInt64, latest: UInt64)
    var failure: String?
    var failureCount = 0

    var due: UInt64 { min(time.quiet, time.latest) }
  }

  private struct State {
    var news: [Key: News] = [:]
    var (isRunning, isEnding) = (false, false)
    /// What tags keep from being dropped.
    var taggedByteCounts: [String: UInt64] = [:]
    /// Until when the upstream is not asked again for commits that it has not given.
    var probes: [Key: (isLost: Bool?, end: UInt64)] = [:]
    var shortage: String?
  }

  /// Each version repeats the list of those before, so a burst of files should make one.
  private static let delay = (
    quiet: UInt64(500), latest: UInt64(15_000), afterFailure: UInt64(2_000)
  )

  private let readerPool: StoreReaderPool
  private let uploads: Uploads
  private let kept: KeptCommits
  private let uses: UseReporter
  private let state = Monitor(State())

  init(_ readerPool: StoreReaderPool, _ uploads: Uploads, _ kept: KeptCommits, _ uses: UseReporter) {
    (self.readerPool, self.uploads, self.kept, self.uses) = (readerPool, uploads, kept, uses)
  }

  // MARK: What waits

  func hasUnsigned(_ name: String) -> Bool { state.wait().news.keys.contains { $0.name == name } }

  func snapshot(_ name: String, _ revision: String) -> HubSnapshot? {
    state.wait().news.first {
      $0.key.name == name && ($0.value.revisions.contains(revision) || $0.value.snapshot.isNamed(by: revision))
    }?.value.snapshot
  }

  func content(of file: FileList.File, in name: String) -> Content? {
    state.wait().news.lazy.filter { $0.key.name == name }.flatMap(\.value.files)
      .first { $0.key.content == file.content && $0.key.byteCount == file.byteCount }?.value
  }

  func requireRoom(
    for file: FileList.File, beside others: UInt64, in name: String, _ upstream: UpstreamSettings
  ) throws(HubError) {
    let now = state.wait()
    let waiting = now.news.filter { $0.key.name == name }.flatMap(\.value.files.keys).map(\.byteCount)
    guard
      (waiting + now.taggedByteCounts.filter { $0.key != name }.values).reduce(file.byteCount + others, +)
        > upstream.byteCount
    else { return }
    throw HubError(
      507,
      "there is no room for \(file.path): this commit and those that tags hold may take \(sizeText(upstream.byteCount)), "
        + "which `rpc-serve --upstream-keep` sets")
  }

  func add(_ name: String, _ snapshot: HubSnapshot, as revision: String) {
    state.change { state in
      for key in state.news.keys where key.name == name { state.news[key]?.revisions.remove(revision) }
    }
    change(name, snapshot) { $0.revisions.insert(revision) }
  }

  func add(_ name: String, _ snapshot: HubSnapshot, _ file: FileList.File, _ content: Content) {
    guard state.wait().news[Key(name: name, commit: snapshot.commit)]?.files[file] == nil else { return }
    change(name, snapshot) { $0.files[file] = content }
  }

  func doubt(_ name: String, _ snapshot: HubSnapshot, _ file: FileList.File) {
    change(name, snapshot) { news in
      news.snapshot.doubted.insert(file.tag)
      news.time.latest = 0
    }
  }

  private func change(_ name: String, _ snapshot: HubSnapshot, _ body: (inout News) -> Void) {
    state.change { state in
      let (key, now) = (Key(name: name, commit: snapshot.commit), TransportLoop.now)
      var news = state.news.removeValue(forKey: key) ?? News(snapshot: snapshot, time: (0, now + Self.delay.latest))
      news.time.quiet = now + Self.delay.quiet
      news.changeCount += 1
      body(&news)
      state.news[key] = news
      if !state.isRunning { state.isRunning = (try? WorkerThread.detach { [self] in run() }) != nil }
    }
  }

  /// Before the process ends.
  func finish(within milliseconds: UInt64) {
    state.change { $0.isEnding = true }
    for name in Set(
      state.wait(milliseconds: milliseconds) { $0.news.values.allSatisfy { $0.failure != nil } }.news.keys.map(\.name))
    {
      readerPool.settings.warn("the newest files of \(name) are not signed, and must be fetched again")
    }
  }

  // MARK: Publishing

  private func run() {
    while let (key, news) = next() {
      do {
        var fitting = news
        if !news.files.isEmpty, !hasRoom(for: key, news) { fitting.files = [:] }
        try publish(key.name, fitting)
        uploads.release(Set(news.files.values.map(\.hash)))
        settle(key, news)
        makeRoom(for: key)
      } catch {
        let problem = error as? HubError ?? readerPool.settings.explain(error)
        if problem.text != news.failure {
          readerPool.settings.warn(
            "what was fetched of \(key.name) is not kept\(problem.status == 400 ? "" : " yet"): \(problem.text)")
        }
        if problem.status == 400 { uploads.release(Set(news.files.values.map(\.hash))) }
        // Each attempt leaves an unfinished version in the logs.
        let time = TransportLoop.now + Self.delay.afterFailure << min(news.failureCount, 7)
        state.change { state in
          guard var rest = state.news.removeValue(forKey: key), problem.status != 400 else { return }
          // The version that was to lend a content may be gone. The next reader finds another.
          rest.files = rest.files.filter { if case .upload = $0.value.source { true } else { false } }
          (rest.failure, rest.failureCount, rest.time) = (problem.text, rest.failureCount + 1, (time, time))
          state.news[key] = rest
        }
      }
    }
  }

  private func next() -> (Key, News)? {
    while true {
      let (first, isEnding) = state.change { state in
        state.isRunning = !state.news.isEmpty
        return (state.news.min { $0.value.due < $1.value.due }, state.isEnding)
      }
      guard let (key, news) = first else { return nil }
      guard case let now = TransportLoop.now, news.due > now, !isEnding || news.failure != nil else {
        return (key, news)
      }
      _ = state.wait(milliseconds: news.due - now) {
        $0.isEnding != isEnding || $0.news.values.contains { $0.due < news.due }
      }
    }
  }

  private func settle(_ key: Key, _ done: News) {
    state.change { state in
      guard var rest = state.news.removeValue(forKey: key), rest.changeCount != done.changeCount else { return }
      rest.files = rest.files.filter { done.files[$0.key] == nil }
      (rest.failure, rest.failureCount, rest.time.latest) = (nil, 0, TransportLoop.now + Self.delay.latest)
      state.news[key] = rest
    }
  }

  private func publish(_ name: String, _ news: News) throws {
    let options = news.snapshot.publishing(as: news.revisions)
    let publisher = try Publisher(name, options, readerPool.ownAccess())
    let update = try DriveUpdate(of: name, branch: options.branch, readerPool, uploads)
    var lists: Set<Fixed32> = []
    defer { uploads.release(lists) }
    _ = try publisher.run { parent, registry in
      let head = try registry.notes.ref(name, options.branch) == nil ? nil : parent?.version
      let signed = try head.flatMap(kept.snapshot)
      var (snapshot, sources) = (signed ?? news.snapshot, [Fixed32: DriveUpdate.Source]())
      var files = Dictionary((head?.files ?? []).map { (ExactText($0.path), $0) }) { first, _ in first }
      func put(_ path: String, _ content: Content) {
        files[path] = ModelVersion.File(
          path: path, kind: .plain, byteCount: content.source.byteCount, hash: content.hash)
        sources[content.hash] = content.source
      }
      snapshot.doubted.formUnion(news.snapshot.doubted)
      if snapshot.doubted != signed?.doubted {
        let bytes = snapshot.encoded()
        let hash = try uploads.receive(UInt64(bytes.count), expected: nil) { try bytes.withUnsafeBytes($0) }
        guard let item = uploads[.content(hash)] else {
          throw HubError(507, "the node has no room for the list of files")
        }
        lists.insert(hash)
        put(Mirror.listPath, Content(hash: hash, source: .upload(item)))
      }
      for (file, content) in news.files where snapshot[file.path] == file { put(file.path, content) }
      // A client asks only for what its cache lacks, and a commit must outlast those before it. Their contents can be out of reach,
      // so every other attempt does without.
      let missing = snapshot.list.files.filter { files[$0.path] == nil }
      let arrived = Dictionary(news.files.map { ($0.key.tag, $0.value) }) { first, _ in first }
      let twins = try news.failureCount.isMultiple(of: 2) ? kept.twins(of: missing, in: name) : [:]
      var room = ModelVersion.maximumSize - 4_096 - files.keys.reduce(0) { $0 + $1.text.utf8.count + 44 }
      for file in missing {
        guard let content = arrived[file.tag] ?? twins[file], content.source.byteCount == file.byteCount else {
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
    // All that was fetched waits meanwhile, so a silent upstream gets little time.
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
    let text = "\(key.name)@\(key.commit.short) stays beyond --upstream-keep, since it may be lost: \(cause)"
    readerPool.settings.warn(text)
    UpstreamNote.full.leave(text, in: readerPool.settings.directory)
    return nil
  }

  private func hasRoom(for key: Key, _ news: News) -> Bool {
    let sizes = Dictionary(news.files.values.map { ($0.hash, $0.source.byteCount) }) { $1 }
    // `makeRoom` reports a failure.
    guard let room = try? room(for: key, incoming: sizes) else { return true }
    guard room.isFull else {
      if !room.isBlocked { UpstreamNote.full.leave(nil, in: readerPool.settings.directory) }
      return true
    }
    let text =
      "files of \(HubName.id(of: key.name)) are served but not kept: --upstream-keep is filled by what the upstream has lost, "
      + "such as \(room.lostNames.sorted().prefix(3).joined(separator: ", ")); raise it, or delete some of that"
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
      readerPool.settings.warn("old mirrors stay beyond --upstream-keep: \(readerPool.settings.explain(error).text)")
    }
  }
}
