public import ByteCoding
public import Hypercore

/// The entries of all inputs in one order, turned into blocks by an apply function. This is a log that is never written
/// directly, since the inputs determine its contents.
///
/// ## Update
///
/// ``update()`` follows the causal stream, newest entry first, until it reaches a position of the order at which the
/// view has been: one with the same *prefix clock*, the newest entry of each input before that position. Everything
/// before it is the same in the old and the new order and stays. The view is truncated to this position, and the
/// entries after it are applied, one batch at a time, oldest first. ``status`` says how many blocks changed. Everything
/// else about views follows from this rule:
///
/// * A **local output** is a log that stores the view. Its blocks contain their prefix clock, so that a later view can
///   continue from them, even in another process or after a crash. Truncation and new blocks are one transaction of the
///   log's storage. Without transactions, the log is truncated first and then appended to, and contains a valid older
///   view in between. A long update may be several transactions, see ``ClassicAutobase/Options/storesEachStep``; in
///   between, the log contains the beginning of the new view.
/// * **Remote outputs** are views that other nodes store. The stream is followed until it reaches a position at which
///   one of them has been. The blocks up to there are read from that output; the rest is applied and kept in memory.
///   More or newer outputs reduce the work and never change the result. Blocks that an output contains are dropped from
///   memory.
/// * Without any output the whole view is kept in memory.
///
/// Inputs are expected only to grow. If an input is truncated and then appended to up to the same length, the view does
/// not notice it.
///
/// ## Updates during an update
///
/// A view has no locks: only one caller may use it at a time. When the apply function or ``onEvent`` requests an update
/// while one is running, the request returns immediately, and the running update is repeated once when it has finished,
/// however often this was requested. Requests during the second run are left to the next call of ``update()``.
/// ``status`` describes the last run that changed something.
///
/// ## As a log
///
/// Any number of sessions show the same view as logs: either of whole entries (``wrapped``) or of the values that the
/// apply function appended (``unwrapped``). A data structure in a log, such as a Hyperbee, uses the unwrapped view. It
/// is written inside the apply function, where ``append(_:)`` works and appended blocks can be read back, and can be
/// read anywhere.
///
/// Source: docs/reference/formats/autobase-classic.md §7.
public final class LinearizedView {
  let core: ViewCore
  /// Whether ``block(at:)`` returns the value of an entry instead of the whole entry.
  public let isUnwrapped: Bool
  /// Called after an update that changed the view: first for a truncation, with the number of unchanged blocks, then
  /// for an append of blocks that were applied or that came from an output.
  public var onEvent: ((SessionEvent) -> Void)? {
    didSet { if oldValue == nil && onEvent != nil { core.add(self) } }
  }

  init(_ core: ViewCore, unwraps: Bool) {
    self.core = core
    isUnwrapped = unwraps
  }

  /// A session on the same view that returns values.
  public var unwrapped: LinearizedView { LinearizedView(core, unwraps: true) }
  /// A session on the same view that returns whole entries.
  public var wrapped: LinearizedView { LinearizedView(core, unwraps: false) }

  /// The changes that the last update made.
  public var status: ViewStatus { core.status }
  /// Whether a local output stores the view.
  public var isWritable: Bool { core.base?.localOutput != nil }
  /// The output that contains the first blocks of the view, and their number; nil when all blocks are in memory.
  public var trunk: (key: Fixed32, length: UInt64)? {
    guard let trunk = core.state.trunk, core.state.trunkLength > 0 else { return nil }
    return (trunk.key, core.state.trunkLength)
  }
  /// The number of blocks that are only in memory.
  public var inMemoryLength: UInt64 { UInt64(core.state.nodes.count) }
  /// Outputs that the last update could not read.
  public var unreadableOutputs: [UnreadableOutput] { core.unreadable }

  /// Applies all entries that the inputs have. Does nothing when neither inputs nor outputs changed since the last
  /// update.
  ///
  /// - Returns: the changes, which are also in ``status``.
  /// - Throws: ``ApplyError`` when the apply function threw; the results of the previous calls are kept.
  ///   ``ClassicError`` when an input or the local output cannot be read, ``ViewError``, and errors of writing the
  ///   local output. The view is then unchanged, or contains the steps that were already stored, which ``status``
  ///   describes.
  @discardableResult
  public func update() throws -> ViewStatus {
    try core.update()
    return core.status
  }

  /// The entry at `index`.
  ///
  /// - Throws: `LogError.blockNotAvailable` beyond the end. ``ClassicError/unavailable(key:seq:length:)`` when the
  ///   block is not stored; it names the output that has the block.
  public func node(at index: UInt64) throws -> OutputNode { try core.state.node(at: index) }

  /// The value at `index`, for wrapped and unwrapped sessions alike.
  public func value(at index: UInt64) throws -> [UInt8] { try core.state.node(at: index).value }

  /// A copy of the current view. It changes only when it is itself updated.
  public func viewSnapshot() throws -> ViewSnapshot { try ViewSnapshot(core, unwraps: isUnwrapped) }
}

extension LinearizedView: AppendableLog {
  /// The number of blocks after the last update; inside an apply call, including the blocks appended so far.
  public var length: UInt64 { core.state.length }
  /// The number of truncations.
  public var fork: UInt64 { core.fork }
  public var epoch: UInt64 { core.epoch }

  /// The block at `index`: the value if the session is unwrapped, otherwise the whole entry as it is stored in an
  /// output.
  ///
  /// - Throws: the errors of ``node(at:)``.
  public func block(at index: UInt64) throws -> [UInt8] {
    isUnwrapped ? try value(at: index) : try core.block(at: index)
  }

  /// Appends values, inside an apply call.
  ///
  /// - Returns: the new length.
  /// - Throws: ``ViewError/appendOutsideApply``.
  @discardableResult
  public func append(_ values: [[UInt8]]) throws -> UInt64 {
    try core.append(values)
    return length
  }

  /// Appends one value, inside an apply call.
  @discardableResult
  public func append(_ value: [UInt8]) throws -> UInt64 { try append([value]) }

  /// Always throws, since only an update may truncate a view.
  ///
  /// - Throws: ``ViewError/truncationOfView``.
  public func truncate(to length: UInt64) throws { throw ViewError.truncationOfView }

  public func snapshot() throws -> any ReadableLog { try viewSnapshot() }

  /// Runs `body`. Many reads of the output inside it cost its storage little more than one.
  public func reading<R>(_ body: () throws -> R) throws -> R { try core.state.reading(body) }
}
