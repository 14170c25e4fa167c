public import ByteCoding
import Hypercore

/// The progress of a fast-forward, and the reasons to start one.
struct FastForwardState {
  var running: FastForward?
  /// Earliest time for the next fast-forward, after one failed; nil once that time has come.
  var pausedUntil: UInt64?
  /// Signed lengths of system cores that peers have announced.
  var remoteLengths: [Fixed32: UInt64] = [:]
  /// The system core that the caller wants the base to move to.
  var target: Fixed32?
  /// Minimum number of blocks that the next fast-forward must gain.
  var minimum = FastForward.defaultMinimum
  var isForced = false
}

extension Autobase {
  /// Whether the base is collecting a state that indexers signed. Until that is complete, it holds back.
  public var isFastForwarding: Bool { fastForwardState.running != nil }

  /// What the running fast-forward waits for, as text for people; nil if none is running.
  public var fastForwardWait: String? {
    guard let running = fastForwardState.running else { return nil }
    let target = running.length > 0 ? " to system length \(running.length)" : ""
    return "a fast-forward\(target)" + (running.needs.wait.map { ", which needs \($0)" } ?? "")
  }

  /// When to call ``fastForward(now:)`` even if nothing has happened.
  public var fastForwardDeadline: UInt64? {
    guard options.fastForwards, !isClosed, interruption == nil, !storage.isReadOnly else { return nil }
    return fastForwardState.running?.deadline
      ?? [fastForwardState.pausedUntil, whereabouts.deadline(changeCount)].compactMap(\.self).min()
  }

  /// Reports the length of a system core that a peer claims to have. If it is much longer than the applied state,
  /// ``fastForward(now:)`` starts to collect that state.
  public func noteRemoteLength(of core: Fixed32, _ length: UInt64) {
    guard core == system.view.key else { return }
    fastForwardState.remoteLengths = [core: max(length, fastForwardState.remoteLengths[core] ?? 0)]
  }

  /// Makes the base move to another one of its system cores. For peers that join late, or whose system core no peer
  /// has any longer.
  public func setFastForwardTarget(_ key: Fixed32) {
    if key != system.view.key { fastForwardState.target = key }
  }

  /// Accepts the next longer signed state even if it gains little, until something is applied again.
  public func preferFastForward() { fastForwardState.minimum = 1 }

  /// Moves the base to the newest signed state of its system core even if that gains nothing, as a repair.
  public func forceFastForward() {
    fastForwardState.isForced = true
    fastForwardState.pausedUntil = nil
  }

  /// Starts, continues or ends a fast-forward. Call it after everything that may have stored blocks, and at
  /// ``fastForwardDeadline``.
  ///
  /// - Returns: whether the base has moved to a signed state.
  @discardableResult
  public func fastForward(now: UInt64) throws -> Bool {
    guard options.fastForwards, !isClosed, interruption == nil, !storage.isReadOnly else { return false }
    if fastForwardState.running == nil { try beginFastForward(now) }
    guard var running = fastForwardState.running else { return false }
    let outcome = try storage.read { running.step(self, now: now) }
    fastForwardState.running = running
    switch outcome {
    case .waits: return false
    case .ready: return try applyFastForward(running)
    case .notWorthwhile: endFastForward()
    case .failed:
      endFastForward()
      fastForwardState.pausedUntil = now + FastForward.pauseMilliseconds
    }
    return false
  }

  private func endFastForward() {
    fastForwardState.running = nil
    fastForwardState.target = nil
    fastForwardState.isForced = false
    fastForwardState.minimum = FastForward.defaultMinimum
  }

  private func beginFastForward(_ now: UInt64) throws {
    if let other = try followedSystemCore(now) {
      fastForwardState.running = FastForward(key: other, minimum: 0, isForced: true, now: now)
      return
    }
    guard now >= fastForwardState.pausedUntil ?? 0 else { return }
    fastForwardState.pausedUntil = nil
    let key = system.view.key
    if fastForwardState.isForced {
      fastForwardState.running = FastForward(key: key, minimum: 0, isForced: true, now: now)
    } else if let target = try fastForwardState.target ?? laterSystemCore() {
      fastForwardState.running = FastForward(key: target, minimum: FastForward.defaultMinimum, now: now)
    } else if isFreshAndBehind {
      fastForwardState.running = FastForward(writer: self.key, now: now)
    } else {
      let known = max(fastForwardState.remoteLengths[key] ?? 0, system.view.storage.signedLog.length)
      guard known > length else { return }
      let minimum = try waitsForFrozenLog ? 1 : fastForwardState.minimum
      guard known >= length + minimum else { return }
      fastForwardState.running = FastForward(key: key, minimum: minimum, announcedLength: known, now: now)
    }
  }

  /// Whether nodes of other writers refer to blocks of a log that is frozen here. This base can never order them,
  /// and can only follow the state that indexers sign.
  private var waitsForFrozenLog: Bool {
    get throws {
      try readers.all.contains { reader in
        guard let missing = reader.missing, try storage.isStored(missing.key) else { return false }
        return try storage.writer(missing.key).hasConflict
      }
    }
  }

  /// Whether nothing is applied yet, and much of the bootstrap writer's log is still missing. That writer itself may have
  /// lost its database.
  private var isFreshAndBehind: Bool {
    guard info.members == 0, ownLog?.key != key || isRecovering, let reader = readers[key],
      let log = (reader.source as? LoggedMessages)?.log
    else { return false }
    // Every node adds two blocks to the system view.
    return log.length >= log.contiguousLength + FastForward.defaultMinimum / 2
  }

  /// The system core that a quorum of the current signers has moved to, if they have signed more than is indexed
  /// here (docs/formats/autobase.md §8.5).
  private func laterSystemCore() throws -> Fixed32? {
    guard let (chosen, target) = signatures.quorum(of: system.view), target > signedLength else { return nil }
    var votes: [Fixed32: Int] = [:]
    for source in signatures.sources where source.signedLength > signedLength {
      guard let key = source.state.digest?.value, key != system.view.key else { continue }
      votes[key, default: 0] += 1
      if votes[key] == chosen.count, target >= length + FastForward.defaultMinimum { return key }
    }
    return nil
  }

  /// Moves the base to the collected state, in one transaction.
  private func applyFastForward(_ target: FastForward) throws -> Bool {
    let old = allViews.map { $0.storage }
    guard let key = target.key else { return false }
    let left = system.view
    if left.key != key { whereabouts.left.insert(left.key, signed: left.signedLength) }
    try change {
      guard let core = try storage.view(key: key) else { return }
      try core.reset(to: target.length)
      if core.manifest.version >= 2, let linked = try core.manifest.linked?.first.flatMap({ try storage.view(key: $0) })
      {
        try linked.reset(to: linked.signedLog.length)
        try keys.update(length: linked.length) { try linked.block(at: $0) }
      }
      let info = try SystemView(View(name: SystemView.name, storage: core, keys: keys)).info
      for source in old { try core.fillPrologue(from: source) }
      for view in info.views where view.length > 0 {
        guard let next = try storage.view(key: view.key) else { continue }
        for source in old { try next.fillPrologue(from: source) }
        try next.reset(to: view.length)
      }
      let kept = Set(info.views.map { $0.key } + [key])
      for view in old where !kept.contains(view.key) && view.length > view.signedLength {
        try view.reset(to: view.signedLength)
      }
      try target.detour.remember(in: self)
      tip.reset()
      try storeBoot(BootRecord(key: key, systemLength: target.length, fastForwarding: true))
      endFastForward()
      fastForwardState.remoteLengths = [:]
      let queued = queue
      try load()
      queue = queued
      changeCount += 1
      fastForwardCount += 1
    }
    needsLookup = true
    try advance()
    return true
  }
}
