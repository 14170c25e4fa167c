import AutobaseOrder
import ByteCoding
import Database
import HeapModule
import Hyperbee
import Hypercore
import HypercoreCrypto
import JSON

/// # Conflicts
///
/// Finds the writes that a database has stored and then lost (docs/reference/conflicts.md). It goes through a
/// ``SignedOrder`` step by step, can begin at any of them, and reports ``ConflictMark``s, which hold no values.
///
/// Refusals are noted in the view. For replaced writes, ``SeenEntries`` tells whether a step had missed any write. Only then
/// are operations decoded: the ``WriteWindow`` finds the earlier writes to the same records, and ``Overwrite`` judges them.
/// For a refusal, a ``WriterState`` tells whether the write had held at its own node.
package final class ConflictFinder {
  package struct Finding {
    package var marks: [ConflictMark] = []
    /// For each mark.
    var callers: [ConflictCallers] = []
    /// The lengths of the view between which further conflicts may lie, since blocks are not stored.
    package var gap: ClosedRange<UInt64>?
    /// The first place whose blocks are needed to close the gap.
    var missingPlace: UInt64 = 0
    /// Whether the step merges writes that had not seen each other, or those of a removed node.
    var isMerge = false
  }

  /// The state after the steps so far.
  package private(set) var state: OrderState
  let cache: StepCache
  private var order: any SignedOrder { cache.order }
  private var seen: SeenEntries
  /// Each log has only votes after this length.
  private var lastWrites: VectorClock
  private var window: WriteWindow?
  private var refusalFilter = RefusalFilter()
  /// The places before the entries that steps had missed first. All writes of a backlog ask for the same.
  private var places: [Checkout: UInt64] = [:]
  /// What each writer saw at its last refused write. The next refusal of a backlog goes on from there.
  private var writerStates: [Fixed32: WriterState] = [:]
  /// For the steps with copies that ``heldAtItsNode(_:)`` was asked about, the verdicts on all their writes.
  private var copyVerdicts: [UInt64: [Int: ConflictMark.Verdict]] = [:]

  package init(_ order: any SignedOrder, after state: OrderState) {
    (self.state, cache, seen, lastWrites) = (state, StepCache(order), SeenEntries(order, from: state), state.lengths)
  }

  /// Begins early enough for all conflicts after a position.
  package convenience init(_ order: any SignedOrder, since: ConflictPosition? = nil) throws {
    let place = try since.map { since in
      try order.lastPlace(before: order.end + 1) { ($0?.viewLength ?? .max) < since.viewLength }
    }
    self.init(order, after: try order.state(atMost: place ?? 0))
  }

  /// Examines the next step, or skips a part that is not stored. Nil if nothing more can be read.
  package func next() throws -> Finding? {
    do {
      guard let step = try order.step(after: state) else { return nil }
      var finding = try examine(step)
      finding.callers = try finding.marks.map { try ConflictCallers(of: $0, cache) }
      state = step.after
      return finding
    } catch LogError.blockNotAvailable {
      guard let next = try order.firstState(after: state.place) else { return nil }
      writerStates = [:]
      defer { (state, seen, lastWrites) = (next, SeenEntries(order, from: next), next.lengths) }
      return Finding(gap: min(state.viewLength, next.viewLength)...next.viewLength, missingPlace: state.place)
    }
  }

  private func examine(_ step: OrderStep) throws -> Finding {
    var finding = Finding(isMerge: !step.ignored.isEmpty)
    if window?.expiry ?? .max < state.place { (window, places, writerStates, copyVerdicts) = (nil, [:], [:], [:]) }
    if try finding.isMerge || refusalFilter.hasRefusal(in: step, of: order.view) {
      finding.marks = try refusals(in: cache.writes(of: step))
    }
    guard let entry = step.applied.last else { return finding }
    let clock = try seen.clock(of: entry, after: step.before)
    guard step.hasValues else { return finding }
    lastWrites.include(entry)
    guard !step.blocks.isEmpty, let first = try firstPlace(missedBy: clock) else { return finding }
    let writes = try cache.writes(of: step)
    finding.isMerge = true
    guard !writes.records.isEmpty else { return finding }
    if window?.start ?? .max > first { window = WriteWindow(from: first, to: state.place) }
    try window?.extend(to: state, cache)
    guard let start = window.map({ max($0.wholeFrom, seen.exactFrom) }) else { return finding }
    if start > first {
      (finding.gap, finding.missingPlace) = (step.blocks.lowerBound...step.blocks.upperBound, start - 1)
    }
    if let window { finding.marks += try replaced(by: writes, clock, window, from: max(start, first)) }
    // The next write of a backlog needs this one in the window, which would otherwise read it again.
    window?.add(writes)
    return finding
  }

  private func refusals(in writes: StepWrites) throws -> [ConflictMark] {
    let numbers = try writes.writes.indices.filter(writes.isRefused)
    let verdicts = try verdicts(on: numbers, in: writes)
    return numbers.map { ConflictMark(refused: $0, of: writes, verdicts[$0] ?? .unknownAtItsNode) }
  }

  /// Whether the copy of a write had taken effect at its own node. In doubt it had, so that no write comes back twice.
  private func heldAtItsNode(_ copy: ConflictMark.Write) throws -> Bool {
    let writes = try cache.writes(after: copy.place)
    let write = writes.writes[copy.number]
    guard write.id != nil, write.changes?.contains(where: \.mayBeRefused) == true else { return true }
    if copyVerdicts[copy.place] == nil {
      let applied = Array(writes.writes.indices.dropFirst(writes.ignoredCount))
      copyVerdicts[copy.place] = try verdicts(on: applied, in: writes)
    }
    return copyVerdicts[copy.place]?[copy.number] != .refusedAtItsNode
  }

  /// The result lacks the writes whose history is not stored.
  private func verdicts(on numbers: [Int], in writes: StepWrites) throws -> [Int: ConflictMark.Verdict] {
    var verdicts: [Int: ConflictMark.Verdict] = [:]
    for (writer, own) in Dictionary(grouping: numbers, by: { writes.writes[$0].node.key }) {
      if let found = try ifStored({ try judge(own, by: writer, in: writes) }) {
        verdicts.merge(found) { $1 }
      } else {
        writerStates[writer] = nil
      }
    }
    return verdicts
  }

  /// Judges writes of one writer in a step, by the state that the writer had seen.
  private func judge(_ numbers: [Int], by writer: Fixed32, in writes: StepWrites) throws -> [Int: ConflictMark.Verdict]
  {
    let before = writes.step.before
    let entries = try writes.step.ignored.filter { try order.message($0).value != nil } + writes.step.applied
    guard let last = entries.last(where: { $0.key == writer }) else { return [:] }
    let clock = try seen.clock(of: last, after: before)
    let first = try min(firstPlace(missedBy: clock) ?? before.place, before.place)
    let state =
      if let known = writerStates[writer], known.continues(to: writes.step, seeing: clock, missingFrom: first) {
        known
      } else {
        WriterState(from: first == before.place ? before : try order.state(atMost: first), cache)
      }
    writerStates[writer] = state
    return try state.judge(numbers, of: writes, seeing: clock)
  }

  /// The place from which on there are writes that a clock lacks; nil if there are none.
  private func firstPlace(missedBy clock: VectorClock) throws -> UInt64? {
    try lastWrites.filter { $1 > clock[$0] ?? 0 }.keys.map { writer in
      let entry = Checkout(key: writer, length: (clock[writer] ?? 0) + 1)
      if let known = places[entry] { return known }
      let found = try order.place(before: entry, within: state)
      let place = try ifStored { try order.state(atMost: found).place } ?? found
      if places.count >= 64 { places = [:] }
      places[entry] = place
      return place
    }.min()
  }

  private func replaced(
    by writes: StepWrites, _ clock: VectorClock, _ window: WriteWindow, from start: UInt64
  ) throws -> [ConflictMark] {
    // All records go back together, so that each earlier step is decoded once.
    var waiting: [UInt64: [(record: Int, link: WriteWindow.Link, overwrites: [Overwrite])]] = [:]
    var (places, marks) = (Heap<UInt64>(), [ConflictMark]())
    // A retry or a repair may be stored at two nodes. A winner that had seen the later copy had seen the effect of the first one,
    // unless the copy was refused at its node.
    var seenCopies: [LoggedWrite.Original: Set<ConflictMark.Write>] = [:]
    func noteCopies(in step: StepWrites, of target: [UInt8]) {
      let numbers = step.recordNumbers[target].map(step.numbers(onRecord:)) ?? []
      for number in numbers where clock.includes(step.writes[number].node) {
        for original in step.writes[number].originals {
          seenCopies[original, default: []].insert(ConflictMark.Write(step, number))
        }
      }
    }
    func search(_ record: Int, at link: WriteWindow.Link?, _ overwrites: () throws -> [Overwrite]) throws {
      guard let link, link.place >= start, case let open = try overwrites().filter({ !$0.isExplained }), !open.isEmpty
      else { return }
      if waiting[link.place] == nil { places.insert(link.place) }
      waiting[link.place, default: []].append((record, link, open))
    }
    for (number, record) in writes.records.enumerated() {
      noteCopies(in: writes, of: record.target)
      try search(number, at: window.last(writing: record.target)) {
        let effects = try writes.effects(onRecord: number)
        return effects.indices.map { index in
          var overwrite = Overwrite(by: effects[index])
          for own in effects[..<index].reversed() {
            if overwrite.isExplained { break }
            _ = overwrite.replaces(own, wasSeen: true)
          }
          return overwrite
        }
      }
    }
    while let place = places.popMax() {
      let earlier = try cache.writes(after: place)
      for var item in waiting.removeValue(forKey: place) ?? [] {
        let effects = try earlier.recordNumbers[writes.records[item.record].target].map(earlier.effects) ?? []
        noteCopies(in: earlier, of: writes.records[item.record].target)
        for effect in effects.reversed() {
          let copies = effect.write.originals.flatMap { seenCopies[$0] ?? [] }
          let wasSeen = try clock.includes(effect.write.node) || copies.contains(where: heldAtItsNode)
          for index in item.overwrites.indices {
            let overwrite = item.overwrites[index]
            guard item.overwrites[index].replaces(effect, wasSeen: wasSeen) else { continue }
            marks.append(
              ConflictMark(replaced: effect.number, of: earlier, by: overwrite, of: writes, record: item.record))
          }
        }
        try search(item.record, at: window.link(before: item.link)) { item.overwrites }
      }
    }
    return marks.sorted { $0.rank < $1.rank }
  }

  /// The last part of the order, if ``next()`` has ended before it.
  package var remainingGap: ClosedRange<UInt64>? {
    guard (try? order.step(after: state) == nil) != true else { return nil }
    return state.viewLength...max(state.viewLength, order.view.bee.log.length)
  }
}
