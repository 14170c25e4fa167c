public import ByteCoding
public import Hypercore

/// Merges inputs into one order, and keeps views of it in outputs.
///
/// All functions are synchronous, and only one caller may use a base at a time. Functions that read logs throw
/// ``ClassicError/unavailable(key:seq:length:)`` when a block is missing; fetch the block and call them again.
public final class ClassicAutobase {
  /// The settings of a base.
  public struct Options: Sendable {
    /// Whether clocks name the newest entries as they are. If not, clocks are reduced to entries that can be read
    /// together with everything they link to; see ``ClassicAutobase/latest(_:)``.
    public var isSparse = true
    /// The layout for empty inputs and outputs: alpha.8 or alpha.9. Other logs keep their layout.
    public var newFormat = NodeFormat.alpha9
    /// The version whose rules decide the order.
    public var order = CausalOrder.alpha9
    /// The number of entries in each step of an update, approximately. An apply call sees the rest of its step in
    /// ``ApplyContext/upcoming``.
    public var stepNodeCount = 1024
    /// Whether each step is a transaction of its own in the local output. If not, the whole update is one. When a long
    /// update is interrupted, its finished steps stay. They are a valid view, which ends earlier in the new order.
    public var storesEachStep = false

    /// The default settings.
    public init() {}
  }

  /// A log that can be appended to.
  public typealias WritableLog = any CausalLog & AppendableLog

  /// The settings of the base.
  public let options: Options
  /// The log that ``append(_:clock:input:)-(_,CausalClock?,_)`` writes to by default.
  public var localInput: WritableLog?
  /// The log in which the view is stored.
  public var localOutput: WritableLog? { didSet { changed() } }
  /// The linearized view; nil before ``start(apply:unwrap:)``.
  ///
  /// Before its first update the view shows the contents of the local output; without one it is empty.
  public internal(set) var view: LinearizedView?
  /// Whether the base was closed.
  public private(set) var isClosed = false
  /// Called when an input is known to have grown, and when inputs or outputs were added, removed or frozen.
  public var onChange: (() -> Void)?

  /// The inputs, in the order in which they were added.
  private(set) var members: [InputLog] = []
  private var outputLogs: [any CausalLog] = []
  /// The number of committed changes of inputs and outputs.
  private(set) var memberVersion: UInt64 = 0
  private(set) var roster = Roster([])
  private var knownClocks = DerivedClocks([], roster: Roster([]))
  /// Logs that this base has appended to, with their known keys.
  var writers: [Fixed32: InputLog] = [:]
  let changes = ChangeSignal()
  private var observers: [Fixed32: AnyObject] = [:]

  /// Makes a base. Of several logs with the same key only the first one is used.
  ///
  /// Makes the view as well if `autostart` is true or `apply` is given; see ``start(apply:unwrap:)``.
  public init(
    inputs: [any CausalLog] = [], outputs: [any CausalLog] = [], localInput: WritableLog? = nil,
    localOutput: WritableLog? = nil, options: Options = .init(), autostart: Bool = false, apply: ApplyFunction? = nil,
    unwrap: Bool = false
  ) {
    precondition(options.newFormat != .v7, "a base writes one of the classic layouts")
    self.options = options
    self.localInput = localInput
    self.localOutput = localOutput
    var known: Set<Fixed32> = []
    for log in inputs where known.insert(log.key).inserted { members.append(InputLog(log)) }
    known = []
    for log in outputs where known.insert(log.key).inserted { outputLogs.append(log) }
    rebuild()
    if autostart || apply != nil { makeView(apply: apply, unwrap: unwrap) }
  }

  // MARK: Inputs and outputs

  /// The inputs, in the order in which they were added.
  public var inputs: [any CausalLog] { members.map(\.log) }
  /// The outputs, in the order in which they were added.
  public var outputs: [any CausalLog] { outputLogs }
  /// Whether there is a view.
  public var started: Bool { view != nil }

  /// The length at which an input is frozen; nil when it is not frozen.
  public func frozenLength(of key: Fixed32) -> UInt64? { member(key)?.frozenLength }

  /// Begins a batch of changes to inputs and outputs, which take effect together.
  public func memberBatch() -> MemberBatch { MemberBatch(self) }

  /// Adds an input. Does nothing if the log already is one.
  public func addInput(_ log: any CausalLog) throws { try commit([.addInput(log)], begunAt: memberVersion) }
  /// Removes an input with all its entries. Links to them are ignored from then on, but new entries still carry them
  /// over.
  public func removeInput(_ key: Fixed32) throws { try commit([.removeInput(key)], begunAt: memberVersion) }
  /// Uses only the first `length` entries of an input, or fewer so that no batch is cut, and ignores all others, old
  /// and new.
  public func freezeInput(_ key: Fixed32, at length: UInt64) throws {
    try commit([.freezeInput(key, length: length)], begunAt: memberVersion)
  }
  /// Uses all entries of a frozen input again.
  public func thawInput(_ key: Fixed32) throws { try commit([.thawInput(key)], begunAt: memberVersion) }
  /// Adds an output. Does nothing if the log already is one.
  public func addOutput(_ log: any CausalLog) throws { try commit([.addOutput(log)], begunAt: memberVersion) }
  /// Removes an output. Does nothing if there is none with this key.
  public func removeOutput(_ key: Fixed32) throws { try commit([.removeOutput(key)], begunAt: memberVersion) }

  func commit(_ list: [MemberBatch.Change], begunAt version: UInt64) throws {
    try checkOpen()
    guard version == memberVersion else { throw ClassicError.batchOutOfDate }
    var (inputs, outputs) = (members, outputLogs)
    for change in list {
      switch change {
      case .addInput(let log):
        if !inputs.contains(where: { $0.key == log.key }) { inputs.append(InputLog(log)) }
      case .removeInput(let key): inputs.removeAll { $0.key == key }
      case .freezeInput(let key, let length):
        guard let place = inputs.firstIndex(where: { $0.key == key }) else { throw ClassicError.notAnInput(key) }
        let frozen = try inputs[place].batchBoundary(before: length)
        inputs[place] = InputLog(inputs[place].log, frozenLength: frozen)
      case .thawInput(let key):
        guard let place = inputs.firstIndex(where: { $0.key == key }) else { throw ClassicError.notAnInput(key) }
        inputs[place] = InputLog(inputs[place].log)
      case .addOutput(let log): if !outputs.contains(where: { $0.key == log.key }) { outputs.append(log) }
      case .removeOutput(let key): outputs.removeAll { $0.key == key }
      }
    }
    memberVersion += 1
    (members, outputLogs) = (inputs, outputs)
    rebuild()
    changed()
  }

  private func rebuild() {
    roster = Roster(members.map(\.key))
    knownClocks = DerivedClocks(members, roster: roster)
    var kept: [Fixed32: AnyObject] = [:]
    for member in members {
      kept[member.key] =
        observers[member.key] ?? (try? (member.log as? any ObservableLog)?.observe { [weak self] in self?.changed() })
    }
    observers = kept
  }

  /// The derived clocks of the current inputs. They are computed again after a truncation.
  var derived: DerivedClocks {
    if !knownClocks.isCurrent { knownClocks = DerivedClocks(members, roster: roster) }
    return knownClocks
  }

  func member(_ key: Fixed32) -> InputLog? { members.first { $0.key == key } }

  // MARK: Changes

  /// Tells the base that inputs may have grown, so that live streams continue. An ``ObservableLog`` reports the changes
  /// that this process makes; call this for changes that other processes make.
  public func inputsChanged() { changed() }

  func changed() {
    if isClosed { return }
    changes.signal()
    onChange?()
  }

  /// Closes the base: streams that wait for changes end, and nothing can be appended. The logs stay open, since the
  /// base did not open them.
  public func close() {
    if isClosed { return }
    isClosed = true
    observers = [:]
    changes.signal()
  }

  func checkOpen() throws { if isClosed { throw ClassicError.closed } }

  // MARK: Detecting formats

  /// Whether a log is an input or an output of a classic base, according to its first block. False when the log is
  /// empty or its first block is missing, and for oplogs.
  public static func isAutobase(_ log: any ReadableLog) -> Bool {
    guard log.length > 0, let first = try? log.block(at: 0), let found = NodeFormat.detect(firstBlock: first) else {
      return false
    }
    return found.format != .v7
  }
}
