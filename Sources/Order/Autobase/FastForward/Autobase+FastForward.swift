public import ByteCoding
import Corestore
import Hypercore
import HypercoreCrypto

/// When a base looks for a better state, and which one it is fetching. The rule is at ``FastForward``.
struct FastForwardState {
  /// What a base remembers of a state that beats its own.
  struct Mark {
    /// From when on the base moves there without a great gain.
    var dueTime: UInt64
    /// Until when it rests after a failure, and how long that is.
    var rest: (end: UInt64, span: UInt64) = (0, 0)
  }

  static let surveyMilliseconds: UInt64 = 2_000
  static let longestRestMilliseconds: UInt64 = 60_000

  var running: FastForward?
  /// The longest head of the own system core that a peer has announced, and that core.
  var claim: Checkout?
  /// The system core that the caller has named, and whether the base has yet to try it.
  var target: Fixed32?
  var isTargetNew = false
  /// Minimum number of blocks that a prompt move must gain.
  var minimum = FastForward.defaultMinimum

  var marks: [Survey.Lead.ID: Mark] = [:]
  /// What the last survey has lacked, and the lengths at which it reads other cores.
  var needs = NeededBlocks()
  var lengths: [Fixed32: UInt64] = [:]
  /// When to take new heads instead, since peers may have compacted the blocks of those lengths.
  var lengthsEnd: UInt64 = 0
  var checkpoint: Fixed32?
  /// Whether a new base holds back the founder's long log, since it is about to skip it.
  var isSeeking = false
  /// See ``Survey/holdsLastCopy``.
  var holdsLastCopy = false
  /// The time of the last survey, the state of the base then, and whether something may have happened since.
  var surveyed: (time: UInt64, core: Fixed32, indexedLength: UInt64)?
  var hasNews = false
  /// Until when each call surveys, since answers are on their way.
  var eagerTime: UInt64 = 0

  /// The blocks to fetch, by core.
  var wanted: [Fixed32: [Range<UInt64>]] {
    var all = running?.needs ?? needs
    if let running { all.merge(running.signatures) }
    let blocks = all.missing.mapValues { $0.sorted(by: >).map { $0..<$0 + 1 } }
    return blocks.merging((running?.rest ?? [:]).mapValues { [$0] }, uniquingKeysWith: +)
  }
}

extension Autobase {
  /// Whether the base is collecting a state that indexers signed.
  public var isFastForwarding: Bool {
    fastForwardState.running != nil || fastForwardState.isSeeking || fastForwardState.checkpoint != nil
  }

  /// Whether the base neither fetches log entries nor votes, since it is about to skip them. One that gives way skips none,
  /// and the other indexers would wait for its turns.
  var holdsBack: Bool { isFastForwarding && fastForwardState.running?.isGivingWay != true }

  /// Whether the base stays apart from the indexers that have replaced its own, since it could not replay its signed writes there.
  package var holdsLastCopy: Bool { fastForwardState.holdsLastCopy }

  /// What the running fast-forward waits for, as text for people; nil if none is running.
  public var fastForwardWait: String? {
    guard isFastForwarding, case let state = fastForwardState else { return nil }
    let name =
      state.running?.length.map { "a fast-forward to the signed state at system log length \($0)" }
      ?? state.checkpoint.map(Self.wait)
    let rest = state.running.map { $0.rest.values.reduce(0) { $0 + $1.count } }.flatMap { $0 > 0 ? $0 : nil }
    let wait = state.running.map { $0.needs.wait ?? $0.signatures.wait } ?? state.needs.wait
    return (name ?? "a fast-forward")
      + ((wait ?? rest.map { "\($0) more blocks of the views" }).map { ", which needs \($0)" } ?? "")
  }

  static func wait(forCheckpoint core: Fixed32) -> String {
    "a fast-forward to the signed state with the system key \(KeyIdentifier.encode(core))"
  }

  /// When to call ``fastForward(now:)`` even if nothing has happened.
  public var fastForwardDeadline: UInt64? {
    guard mayFastForward, case let state = fastForwardState else { return nil }
    if let running = state.running { return running.deadline }
    guard state.hasNews || isFastForwarding || !state.marks.isEmpty else { return nil }
    return (state.surveyed?.time ?? 0) + FastForwardState.surveyMilliseconds
  }

  private var mayFastForward: Bool { options.fastForwards && !isClosed && interruption == nil && !storage.isReadOnly }

  /// Reports the length of a system core that a peer claims to have. If it is much longer than the applied state,
  /// ``fastForward(now:)`` starts to collect that state.
  public func noteRemoteLength(of core: Fixed32, _ length: UInt64) {
    if core == systemKey, length > announcedLength { fastForwardState.claim = Checkout(key: core, length: length) }
  }

  var announcedLength: UInt64 { fastForwardState.claim.flatMap { $0.key == systemKey ? $0.length : nil } ?? 0 }

  /// Tells the base what its peers offer, and which nodes are not up.
  package func hear(_ company: Company) { if whereabouts.hear(company) { fastForwardState.surveyed?.core = Fixed32() } }

  /// Makes the base move to another one of its system cores. For peers that join late, or whose system core no peer
  /// has any longer.
  public func setFastForwardTarget(_ key: Fixed32) {
    if key != systemKey { (fastForwardState.target, fastForwardState.isTargetNew) = (key, true) }
  }

  /// Accepts the next longer signed state even if it gains little, until something is applied again.
  public func preferFastForward() { fastForwardState.minimum = 1 }

  /// Starts, continues or ends a fast-forward. Call it after everything that may have stored blocks, and at
  /// ``fastForwardDeadline``.
  ///
  /// - Returns: whether the base has moved to a signed state.
  /// - Throws: the errors of the store.
  @discardableResult
  public func fastForward(now: UInt64) throws -> Bool {
    guard mayFastForward else { return false }
    if fastForwardState.running?.isOutdated(for: self) == true {
      (fastForwardState.running, fastForwardState.surveyed) = (nil, nil)
    }
    if fastForwardState.running == nil, let next = try choose(now) {
      // The head of the own core is about to grow beyond what the base can offer.
      if next.id.core == systemKey { try whereabouts.keep(storage.read(whereabouts.state)) }
      fastForwardState.running = next
    }
    guard var running = fastForwardState.running.take() else { return false }
    do {
      let outcome = try storage.read { try running.step(self, now: now) }
      if outcome == .waits { fastForwardState.running = running }
      if outcome == .failed { drop(running, now) }
      guard outcome == .ready else { return false }
      // The tip is applied again after the move, and readers must not miss it meanwhile.
      if fastForwardState.checkpoint == nil { try delegate(nodeCount: linearizer.tipCount, LongWork(move: running)) }
      try move(to: running)
    } catch let error as StoreError where error.category == .temporary {
      // A busy store says nothing against the state.
      fastForwardState.running = running
      throw error
    } catch  where !(error is LongWork) {
      drop(running, now)
      throw error
    }
    try withoutDelegation(advance)
    return true
  }

  /// Whether an error is one of the blocks that peers have sent, and not of this store.
  static func isUnreadable(_ error: any Error) -> Bool { isCorruption(error) || error is EncryptionError }

  /// After a failure, memory may hold what was never stored. Blocks may be missing to mend that, which only a move brings.
  func refreshIfStale() throws { if lifeCycle == .stale { do { try refresh() } catch LogError.blockNotAvailable {} } }

  /// The length that a signed state on the same line must exceed. One that is final here, but lacks its signatures, does.
  var reachedLength: UInt64 { max(signedLength + 1, indexedLength) - 1 }

  /// Whether nothing is applied yet. The founder itself may have lost its database.
  var isFresh: Bool { info.members == 0 && (ownLog?.key != key || isRecovering) }

  private func drop(_ failed: FastForward, _ now: UInt64) {
    let last = fastForwardState.marks[failed.id]?.rest.span ?? 0
    let span = min(max(2 * last, FastForward.patienceMilliseconds), FastForwardState.longestRestMilliseconds)
    fastForwardState.marks[failed.id] = .init(dueTime: now, rest: (now + span, span))
    (fastForwardState.minimum, fastForwardState.hasNews) = (FastForward.defaultMinimum, true)
    if span == last { fastForwardState.claim = nil }
  }

  private func choose(_ now: UInt64) throws -> FastForward? {
    var state = fastForwardState
    defer { fastForwardState = state }
    let (own, prompt) = (Survey.Lead.ID(core: systemKey, isOffered: false), length + (isInStep ? 2_048 : state.minimum))
    if exchange(&state.isTargetNew, with: false), let target = state.target {
      return FastForward(.init(core: target, isOffered: false), nil, awaited: 1, worthwhile: prompt, self, now: now)
    }
    let isFarBehind = max(announcedLength, system.view.storage.signedLog.length) >= prompt
    if state.surveyed?.core != systemKey { state.eagerTime = now + FastForward.patienceMilliseconds }
    state.hasNews = true
    guard
      isFresh || now < state.eagerTime || isFarBehind && now >= state.marks[own]?.rest.end ?? 0
        || now >= (state.surveyed?.time ?? 0) + FastForwardState.surveyMilliseconds
    else { return nil }
    try refreshIfStale()
    if state.lengths.isEmpty || now >= state.lengthsEnd {
      (state.lengths, state.lengthsEnd) = ([:], now + 2 * FastForward.patienceMilliseconds)
    }
    let survey = try storage.read { try Survey(self, lengths: state.lengths) }
    try whereabouts.store(survey.chain)
    try whereabouts.setCheckpoint(survey.checkpoint)
    state.note(survey, of: self, now)
    let due = survey.leads.filter { lead in
      guard let mark = state.marks[lead.id], now >= mark.rest.end else { return false }
      let isPrompt = lead.isApart ? ownLog?.length ?? 0 == 0 : lead.standing.length >= prompt
      return isPrompt || now >= mark.dueTime || survey.checkpoint != nil
    }
    guard let best = due.max(by: { $1.standing.beats($0.standing) }) else { return nil }
    var next = FastForward(best.id, best.state, awaited: min(best.standing.length, prompt), self, now: now)
    if best.standing.activeCount > 0, whereabouts.offersRest(of: best.id.core) == false { next.staysWhole = false }
    if survey.checkpoint == nil { next.origin = (systemKey, !best.isApart) }
    return next
  }

  /// Moves the base to the collected state, in one transaction.
  func move(to target: FastForward) throws {
    let (old, key) = (allViews.map { $0.storage }, target.id.core)
    try change {
      guard let core = try storage.view(key: key), let length = target.length else { return }
      try core.reset(to: length)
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
      tip.reset()
      try storeBoot(BootRecord(key: key, systemLength: length, fastForwarding: true))
      let queued = queue
      try load()
      queue = queued
      // The links to where a checkpoint has led the base away from must mislead nobody else.
      if fastForwardState.checkpoint != nil { try whereabouts.store([]) }
      var logs = WriterLogs(storage, keys)
      try whereabouts.store(whereabouts.completedChain(&logs))
      try whereabouts.keep(target.state)
      try whereabouts.setCheckpoint(nil)
    }
    didMove()
  }

  func didMove() {
    (fastForwardState, needsLookup) = (FastForwardState(), true)
    changeCount += 1
    fastForwardCount += 1
  }
}

extension FastForwardState {
  fileprivate mutating func note(_ survey: Survey, of base: Autobase, _ now: UInt64) {
    let dueTime = now + FastForward.patienceMilliseconds
    let hasProgress = surveyed.map { $0.indexedLength != base.indexedLength } ?? false
    marks = Dictionary(
      uniqueKeysWithValues: survey.leads.map { lead in
        var mark = marks[lead.id] ?? Mark(dueTime: dueTime)
        if hasProgress, !lead.isApart { mark.dueTime = dueTime }
        return (lead.id, mark)
      })
    // The newest nodes of a busy member are always on their way.
    let keys = { (needs: NeededBlocks) in needs.missing.filter { base.isFresh || base.readers[$0.key] == nil } }
    if keys(survey.logs.needs) != keys(needs) { eagerTime = dueTime }
    // A base that keeps up on its core, and has asked for nothing, expects no answers.
    if hasProgress, base.isInStep, surveyed?.core == base.systemKey, marks.isEmpty, keys(survey.logs.needs).isEmpty {
      eagerTime = now
    }
    (needs, lengths, checkpoint) = (survey.logs.needs, survey.lengths, survey.checkpoint)
    // The other side's new heads need new blocks, and the verdict stands while those are on their way.
    holdsLastCopy = survey.holdsLastCopy || holdsLastCopy && !lengths.isEmpty
    // Every node adds two blocks to the system view.
    let founder = (base.readers[base.key]?.source as? LoggedMessages)?.log
    let isLong = founder.map { $0.length >= $0.contiguousLength + FastForward.defaultMinimum / 2 } ?? false
    isSeeking = base.isFresh && isLong && !needs.isEmpty && now < eagerTime
    (surveyed, hasNews) = ((now, base.systemKey, base.indexedLength), false)
  }
}
