import ByteCoding
import Hyperbee
import Hypercore

/// Collects the data a base needs to continue from a state that indexers signed, instead of applying all nodes up
/// to there (docs/formats/autobase.md §12).
///
/// A state machine without I/O: ``step(_:now:)`` checks what is stored, and lists what is missing.
///
/// ```
/// in a base that knows only its key: the newest block of the bootstrap writer, which names a system core; see ``FirstCore``
/// the signed head of the target system core, and of the encryption core it names
/// block length − 1 of the system core: the info
/// the records of the local writer, of all indexers and all heads
/// the last block of every view; the last block and the manifest of every indexer's log
/// ```
///
/// A frozen log, whose writer signed two histories, gets no more blocks, so the fast-forward does not wait for it.
/// Peers that have frozen it do not say so: on its own system core, the base waits only one timeout for a longer log.
///
/// After ``timeoutMilliseconds`` without new data, the fast-forward takes a ``Detour`` if there is one, or fails.
struct FastForward {
  /// The target system core, once it is known.
  private(set) var key: Fixed32?
  /// The writer whose newest block names the target, in a base that knows only its key.
  let writer: Fixed32?
  /// Minimum number of blocks to gain.
  private var minimum: UInt64
  /// Whether to move there even if that gains nothing.
  private var isForced: Bool
  /// The signed length that a peer has announced.
  let announcedLength: UInt64
  /// The target length, once the core's signed length is known.
  private(set) var length: UInt64 = 0
  private(set) var needs = NeededBlocks()
  private(set) var deadline: UInt64
  /// Whether the newest block has not come in time: that of the writer or, once the target is known, that of the target.
  private var isLate = false
  /// Blocks of the target of which any info will do for a detour, since its last block has not come.
  private(set) var earlierBlocks: [Range<UInt64>] = []
  /// Whether to go on without the indexers' logs that are shorter here than in the target.
  private var skipsShortLogs = false
  private(set) var detour = Detour()
  /// As much of the target as a detour needs; empty until its last block is stored.
  private var signpost: (indexers: [Fixed32], replacements: [[UInt8]]) = ([], [])

  static let timeoutMilliseconds: UInt64 = 5000
  static let defaultMinimum: UInt64 = 16
  /// Minimum time between a failure and the next attempt.
  static let pauseMilliseconds: UInt64 = 300_000

  /// Starts with the system core that a writer's newest block names.
  init(writer: Fixed32, now: UInt64) {
    self.writer = writer
    announcedLength = 1
    minimum = Self.defaultMinimum
    isForced = false
    deadline = now + Self.timeoutMilliseconds
  }

  init(key: Fixed32, minimum: UInt64, isForced: Bool = false, announcedLength: UInt64 = 1, now: UInt64) {
    self.key = key
    writer = nil
    self.announcedLength = announcedLength
    self.minimum = minimum
    self.isForced = isForced
    deadline = now + Self.timeoutMilliseconds
  }

  enum Outcome: Equatable {
    /// Data is still missing.
    case waits
    /// All data is stored.
    case ready
    /// The target state gains too little.
    case notWorthwhile
    /// No new data came in time, or the data is invalid.
    case failed
  }

  mutating func step(_ base: Autobase, now: UInt64) -> Outcome {
    let before = (needs.missing, length)
    (needs, earlierBlocks) = (NeededBlocks(), [])
    do {
      let outcome = try gather(base)
      guard outcome == .waits else { return outcome }
    } catch {
      return .failed
    }
    if (needs.missing, length) != before { deadline = now + Self.timeoutMilliseconds }
    guard now >= deadline else { return .waits }
    if key == base.systemKey {
      guard !skipsShortLogs else { return .failed }
      skipsShortLogs = true
      return step(base, now: now)
    }
    if let passed = key {
      let lacksInfo = length > 0 && needs.missing[passed]?.contains(length - 1) == true
      if lacksInfo, !isLate { isLate = true } else { pass(passed) }
    } else {
      guard !isLate else { return .failed }
      isLate = true
    }
    deadline = now + Self.timeoutMilliseconds
    return step(base, now: now)
  }

  /// Gives up the target, so that the detour finds the next one.
  private mutating func pass(_ core: Fixed32) {
    detour.pass(core, indexers: signpost.indexers, replacements: signpost.replacements)
    (key, length, signpost, isLate) = (nil, 0, ([], []), false)
    (minimum, isForced) = (Self.defaultMinimum, false)
  }

  private mutating func gather(_ base: Autobase) throws -> Outcome {
    if key == nil, !detour.passed.isEmpty {
      key = try detour.next(base, isLate: isLate, &needs)
      if key == nil { return needs.isEmpty ? .failed : .waits }
      (needs, isLate) = (NeededBlocks(), false)
    } else if let writer, key == nil {
      let log = LoggedMessages(log: try base.storage.writer(writer), keys: base.keys)
      key = FirstCore.key(in: log, isLate: isLate, &needs)
      if key == nil, !needs.isEmpty { return .waits }
      (needs, isLate) = (NeededBlocks(), false)
    }
    guard let key, key != base.system.view.key || writer == nil else { return .notWorthwhile }
    let expected = isForced ? 1 : min(announcedLength, base.length + minimum)
    guard let system = try SignedSystem(key, length: max(expected, length), base, &needs) else { return .waits }
    if length == 0 { length = system.length }
    guard isForced || length >= base.length + minimum, system.replacements.starts(with: detour.replacements) else {
      // An indexer that was behind names an earlier core. The detour goes on at the deadline.
      return detour.passed.isEmpty ? .notWorthwhile : .waits
    }
    let bee = system.bee(at: length)
    let target = length
    let found: SystemInfo?? = try needs.read(key, "the system core") { try SystemView.info(at: target, bee) }
    guard let found else { return isLate ? try passByEarlierInfo(system, key, base) : .waits }
    guard let info = found, info.members > 0 else { return .failed }
    signpost = (info.indexers.map(\.key), system.replacements)
    try gather(info, bee, key, base)
    return needs.isEmpty ? .ready : .waits
  }

  /// Takes the detour without the target's last block. A member that passed through the target may have heard of a newer
  /// head than the one whose info it has.
  private mutating func passByEarlierInfo(_ system: SignedSystem, _ key: Fixed32, _ base: Autobase) throws -> Outcome {
    let ranges = system.ranges(before: length)
    guard let info = try system.storedInfo(in: ranges) else {
      earlierBlocks = ranges
      return .waits
    }
    signpost = (info.indexers.map(\.key), system.replacements)
    pass(key)
    needs = NeededBlocks()
    return try gather(base)
  }

  private mutating func gather(
    _ info: SystemInfo, _ bee: Hyperbee, _ key: Fixed32, _ base: Autobase
  ) throws {
    var members = info.indexers.map { $0.key } + info.heads.map { $0.key }
    if let local = base.local { members.append(local.key) }
    for member in Set(members) {
      try needs.read(key, "the system core") { _ = try bee.get(SystemView.memberKey(member)) }
    }
    for view in info.views where view.length > 0 {
      guard let core = try needs.core(view.key, view.length, "a view", in: base.storage) else { continue }
      try needs.read(view.key, "a view") { _ = try core.signedLog.block(at: view.length - 1) }
    }
    for indexer in info.indexers where indexer.length > 0 && indexer.key != base.ownLog?.key {
      guard try base.storage.isStored(indexer.key) else {
        needs.note(indexer.key, nil, "the log of indexer")
        continue
      }
      let log = try base.storage.writer(indexer.key)
      if log.hasConflict || skipsShortLogs && log.manifest != nil && log.length < indexer.length { continue }
      guard log.manifest != nil, log.length >= indexer.length else {
        needs.note(indexer.key, nil, "the log of indexer")
        continue
      }
      try needs.read(indexer.key, "the log of indexer") { _ = try log.block(at: indexer.length - 1) }
    }
  }
}
