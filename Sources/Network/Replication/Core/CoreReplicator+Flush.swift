import Hypercore
import Protomux

extension CoreReplicator {
  /// Ends a read: checks and stores everything that arrived, in one transaction, then answers requests and sends
  /// new ones. Also call this when the carrier of a peer accepts output again.
  public func flush() {
    guard !isFlushing, !isClosed else { return }
    guard !log.context.isInTransaction else {
      isDelayed = true
      return
    }
    isFlushing = true
    isDelayed = false
    repeat {
      isWoken = false
      round += 1
      let carriers = corkCarriers()
      storeGathered()
      storeFrozen()
      run()
      for carrier in carriers {
        carrier.mux.uncork(unwrapsSingle: true)
        if carrier.mux.queuedByteCount > 0 { carrier.setNeedsFlush() }
      }
      finishCompletions()
    } while isWoken && !isClosed
    isFlushing = false
  }

  private func corkCarriers() -> [any MuxCarrier] {
    var carriers: [any MuxCarrier] = []
    for peer in peers where !carriers.contains(where: { $0 === peer.carrier }) {
      carriers.append(peer.carrier)
      peer.carrier.mux.cork()
    }
    return carriers
  }

  /// Answers requests and sends new ones, based on one state of the store.
  private func run() {
    if state.version == nil { look() }
    do {
      for _ in 0..<Self.durabilityAttempts {
        let version = try durableVersion()
        let isDone = try log.context.read {
          let current = try condition()
          if let version, current.version != version { return false }
          try absorb(current)
          try announceForeign()
          for peer in peers where peer.isActive {
            if peer.owesSync { peer.sendSync() }
            try peer.serve()
          }
          try schedule()
          try exchangeFrozen()
          return true
        }
        if isDone { break }
      }
      // Another process has found the conflict.
      if state.isFrozen { stop() }
      settleAsks()
    } catch {
      storeFailed(error)
    }
  }

  /// Maximum number of attempts to read a durable state while other processes write to the log.
  private static let durabilityAttempts = 4

  /// Makes a log that is signed here durable, and returns the durable version. Peers must not learn of our blocks
  /// before that, because a power failure could take them back. Logs of other writers need not wait for the disk.
  @discardableResult
  func durableVersion() throws -> Hypercore.ContentVersion? {
    guard log.keyPair != nil || log.manifest?.quorum == 1 else { return nil }
    let version = try log.context.read { try log.contentVersion() }
    // The only indexer of a base signs its views with a key that they do not hold, perhaps in another process.
    if version != durable, try log.keyPair != nil || isGrownByOthers(version) {
      try log.context.makeDurable()
      durable = version
    }
    return version
  }

  private func isGrownByOthers(_ version: Hypercore.ContentVersion) throws -> Bool {
    guard let seen = state.version, seen != version, version.differsByOthersOnly(from: seen) else { return false }
    return try log.context.read { try log.currentTree() } != state.tree
  }

  func finishCompletions() {
    if didChange {
      didChange = false
      onChange?()
    }
    let done = completions
    completions = []
    for completion in done { completion() }
  }

  /// Flushes at once, or repeats the running flush.
  func runSoon() {
    guard !isClosed else { return }
    if isFlushing { isWoken = true } else { flush() }
  }

  /// Flushes early if too much data has arrived. Otherwise the end of the read does it.
  func needsFlush(_ peer: CorePeer) {
    if gatheredByteCount > settings.maximumGatheredByteCount { flush() }
  }

  func advance(to time: UInt64) { now = max(now, time) }

  // MARK: Looking at the log

  /// The current state of the log. Call it inside a transaction.
  func condition() throws -> LogCondition {
    let version = try log.contentVersion()
    if version == state.version { return state }
    return LogCondition(
      tree: try log.currentTree(), contiguousLength: log.contiguousLength, knowsManifest: log.manifest != nil,
      isCompat: log.isCompat, prologueLength: log.verifier.prologue?.length ?? 0, isFrozen: log.isFrozen,
      keptStart: log.contiguousLength < log.length ? try log.cut().start : 0, version: version)
  }

  /// Reads the log's state for the first time, and starts to observe it.
  func look() {
    guard state.version == nil else { return }
    do {
      let observer = try log.observer()
      observer.onEvent = { [outside] event in
        if case .truncate(let length, _) = event { outside.cut = min(length, outside.cut ?? .max) }
      }
      observer.onClear = { [outside] range in outside.clears.append(range) }
      observer.onFill = { [outside] range in
        let known = outside.fill ?? range
        outside.fill = min(known.lowerBound, range.lowerBound)..<max(known.upperBound, range.upperBound)
      }
      self.observer = observer
      try log.context.read { try absorb(condition()) }
    } catch {
      storeFailed(error)
    }
  }

  /// Announces changes that were made to the log elsewhere. For a log that is signed here, call this only after the
  /// changes are durable.
  public func logChanged() { if state.version != nil { runSoon() } }

  func storeFailed(_ error: any Error) {
    storeFailure = (String(describing: error), now + settings.storeRetryMilliseconds)
    verifier.forget()
  }
}
