import Autobase
import ByteCoding
import Hypercore

/// The node's own unsigned writes whose ``WriteNote`` says that the caller waits.
///
/// If such a caller gets anything but the final outcome, the write was merely accepted after all, and a later note must say so.
/// Otherwise all nodes would take a loss of that write for a race whose loser was told.
final class AwaitedWrites {
  struct Caller {
    /// Zeros for callers without a key, such as those of HTTP.
    let key: Fixed32
    /// Whether the caller waits beyond the node's ``Patience``.
    let insists: Bool
    let hasGone: @Sendable () -> Bool

    init(_ call: RegistryService.Call) {
      (key, insists) = (call.caller, call.options.consistency != .current)
      // A caller without a key waits within its request, and the end of that wait shows whether the caller has gone.
      if call.caller == Fixed32() { hasGone = { false } } else { hasGone = call.isAbandoned }
    }
  }

  private struct Batch {
    var goal: SigningGoal
    let end: UInt64
    var writes: [(length: UInt64, caller: Caller)]
  }

  private let node: RegistryNode
  private var batches: [Batch] = []
  /// The accepted writes that no note lists yet.
  private var unlisted: [ClosedRange<UInt64>] = []

  init(_ node: RegistryNode) { self.node = node }

  var isEmpty: Bool { batches.isEmpty }
  var hasUnlisted: Bool { !unlisted.isEmpty }

  /// See ``WriteNote/firstUndecided``. It holds for the entries that are appended next.
  var firstUndecided: UInt64 {
    let awaited = batches.lazy.compactMap(\.writes.first?.length).first ?? (node.base.local?.length ?? 0) + 1
    return unlisted.reduce(awaited) { min($0, $1.lowerBound) }
  }

  /// Takes the callers of the entries that were appended after a length of the log; nil stands for one that does not wait.
  func add(_ callers: [Caller?], after length: UInt64) {
    let writes = zip((length + 1)..., callers).compactMap { length, caller in caller.map { (length, $0) } }
    guard let end = writes.last?.0, let key = node.localKey else { return }
    batches.append(Batch(goal: SigningGoal([Checkout(key: key, length: end)]), end: end, writes: writes))
  }

  /// Counts the writes of the callers that have gone as accepted.
  func review() { accept { $1.hasGone() } }

  /// Counts the writes as accepted for whose signatures a call has waited in vain.
  func giveUp(on call: RegistryService.Call) {
    // Callers without a key are told apart only by their tickets. Others ask about their last write in place of all.
    let ticket = call.caller == Fixed32() ? call.state?.awaitedEntry : nil
    accept { length, caller in
      if let ticket { return ticket.key == node.localKey && ticket.length == length }
      return caller.key == call.caller && caller.insists != call.mayDoWithoutSignature
    }
  }

  /// Counts the unsigned writes of the node's previous run as accepted, since their callers have lost the node.
  func takeOverFromLastRun() throws {
    guard let log = node.base.local, node.base.info.members > 1 else { return }
    let start = try node.base.signedEntryCount(of: log.key)
    for length in stride(from: log.length, to: start, by: -1) {
      let entry = Checkout(key: log.key, length: length)
      guard let first = node.base.storedMessage(entry).flatMap(WriteNote.init(in:))?.firstUndecided else {
        continue
      }
      var goal = SigningGoal([entry])
      if case let first = max(first, start + 1), first <= length, try !goal.isReached(by: node.base) {
        unlisted.append(first...length)
      }
      return
    }
  }

  /// Appends the note that lists the accepted writes.
  func list() throws {
    let accepted = exchange(&unlisted, with: [])
    // The entry with this note has no caller, so nothing is undecided before the next one.
    let next = (node.base.local?.length ?? 0) + 1
    do {
      try node.append(WriteNote(firstUndecided: firstUndecided == next ? next + 1 : firstUndecided, accepted: accepted))
    } catch {
      unlisted = accepted
      throw error
    }
  }

  private func accept(where isAccepted: (UInt64, Caller) -> Bool) {
    guard !batches.isEmpty else { return }
    dropSigned()
    for index in batches.indices {
      batches[index].writes.removeAll { length, caller in
        guard isAccepted(length, caller) else { return false }
        if let last = unlisted.last, last.upperBound + 1 == length {
          unlisted[unlisted.count - 1] = last.lowerBound...length
        } else {
          unlisted.append(length...length)
        }
        return true
      }
    }
    batches.removeAll { $0.writes.isEmpty }
  }

  private func dropSigned() {
    // While blocks are missing, the writes stay for the next look.
    try? node.base.reading {
      // A commit may have failed after its entries were appended.
      batches.removeAll { $0.end > node.base.local?.length ?? 0 }
      var count = 0
      while count < batches.count, try batches[count].goal.isReached(by: node.base) { count += 1 }
      batches.removeFirst(count)
    }
  }
}
