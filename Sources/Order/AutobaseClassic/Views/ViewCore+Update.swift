import ByteCoding
import Hypercore

extension ViewCore {
  /// How often an update starts again because another writer has changed the local output.
  private static let maximumAttempts = 8

  func update() throws {
    guard !isUpdating else {
      wantsAnother = true
      return
    }
    isUpdating = true
    defer { isUpdating = false }
    wantsAnother = false
    try run()
    guard wantsAnother else { return }
    let first = status
    try run()
    if status == ViewStatus() { status = first }
  }

  private func run() throws {
    guard let base else { throw ViewError.baseClosed }
    var total = ViewStatus()
    for _ in 0..<Self.maximumAttempts {
      status = ViewStatus()
      // Also count steps that were stored before another writer changed the output.
      defer {
        total = total.followed(by: status)
        status = total
      }
      do { return try run(base) } catch is StaleOutput {}
    }
    throw ViewError.outputChanged(key: base.localOutput?.key ?? Fixed32())
  }

  private func run(_ base: ClassicAutobase) throws {
    let clock = try base.latest()
    let local = base.localOutput
    if let local, base.inputs.contains(where: { $0.key == local.key }) { throw ViewError.notAnOutput(key: local.key) }
    let outputs: [any CausalLog] = local.map { [$0] } ?? base.outputs
    let basis = Basis(clock: clock, outputs: outputs.map(Basis.Position.init), isLocal: local != nil)
    guard self.basis != basis else {
      status = ViewStatus()
      return
    }
    let (plan, readable) = try plan(base, basis, outputs)

    // Kept only for a local output. The view then has no blocks in memory that the copy would duplicate.
    let undo = basis.isLocal ? state : nil
    let oldLength = state.length
    let shared = keep(plan, readable, basis)
    self.basis = nil
    if !basis.isLocal { stored = nil }
    status = ViewStatus(
      removed: basis.isLocal ? basis.outputs[0].length - plan.mark.length : oldLength - shared)
    // `mark` is the end of the applied blocks, `kept` the end of those that the local output contains.
    var (mark, kept) = (plan.mark, plan.mark)
    var position = basis.outputs.first
    var pending = PendingBatches(newestFirst: plan.pending)
    var failure: (any Error)?
    var isStored = false
    repeat {
      let step = pending.next(nodeCount: max(base.options.stepNodeCount, 1))
      failure = apply(step.batches, &mark) ?? step.failure
      if let local, let before = position, pending.isEmpty || failure != nil || base.options.storesEachStep {
        do {
          try store(in: local, keeping: kept.length, of: before)
        } catch {
          replaceBlocks(isTruncation: true)
          guard isStored else {
            state = undo ?? ViewState()
            status = ViewStatus()
            throw error
          }
          state.cut(to: kept)
          status.added = state.length - plan.mark.length
          tell(from: oldLength, shared)
          throw error
        }
        (isStored, kept) = (true, mark)
        position = Basis.Position(local)
      }
    } while failure == nil && !pending.isEmpty
    status.added = state.length - plan.mark.length
    // Check an unreadable output again each time: nothing reports the arrival of a missing block.
    if failure == nil && unreadable.isEmpty {
      self.basis = basis
      if let position, basis.isLocal { self.basis?.outputs = [position] }
    }
    tell(from: oldLength, shared)
    if let failure { throw failure }
  }

  /// Reports the change of a view that had `oldLength` blocks, of which `shared` stayed.
  private func tell(from oldLength: UInt64, _ shared: UInt64) {
    if oldLength > shared { emit(.truncate(length: shared, fork: fork)) }
    if state.length > shared { emit(.append) }
  }

  // MARK: Planning

  private func plan(
    _ base: ClassicAutobase, _ basis: Basis, _ outputs: [any CausalLog]
  ) throws -> (plan: ViewPlan, readable: [OutputLog]) {
    var isUsable = true
    var logs: [OutputLog] = []
    unreadable = []
    if basis.isLocal {
      // The view knows everything that its output contains, and also the apply calls that appended nothing.
      isUsable = stored == basis.outputs[0] && state.length == basis.outputs[0].length
      if !isUsable, let log = try OutputLog(key: outputs[0].key, log: outputs[0]) { logs = [log] }
    } else {
      let trunk = state.trunkLength > 0 ? state.trunk?.key : nil
      isUsable = trunk == nil || outputs.contains { $0.key == trunk }
      for output in outputs {
        do {
          if let log = try OutputLog(key: output.key, log: output.snapshot()) { logs.append(log) }
        } catch {
          unreadable.append(UnreadableOutput(key: output.key, error: error))
        }
      }
    }
    var stream = try base.causalStream(from: basis.clock, includesAcks: true)
    let plan = try ViewPlan(
      stream: &stream, view: isUsable ? state : nil, outputs: logs, mustRead: basis.isLocal)
    unreadable += plan.unreadable
    return (plan, logs)
  }

  /// Reduces the view to what the plan keeps.
  ///
  /// - Returns: the number of blocks that stay the same.
  private func keep(_ plan: ViewPlan, _ readable: [OutputLog], _ basis: Basis) -> UInt64 {
    let (oldLength, oldTrunk) = (state.length, state.trunk)
    var shared = plan.mark.length
    switch plan.ground {
    case .nothing: state = ViewState()
    case .view:
      state.cut(to: plan.mark)
      state.rest(on: readable)
    case .output(let output):
      let old = state
      state = ViewState(trunk: output, trunkLength: plan.mark.length)
      if basis.isLocal, let stored, stored.key == output.key {
        // Another writer has changed the local output, so its earlier blocks can no longer be read.
        shared = stored.fork == basis.outputs[0].fork ? min(oldLength, shared) : 0
      } else {
        shared = (try? state.sharedLength(with: old)) ?? 0
      }
    }
    if oldLength > shared {
      replaceBlocks(isTruncation: true)
    } else if oldTrunk !== state.trunk {
      replaceBlocks(isTruncation: false)
    }
    return shared
  }
}
