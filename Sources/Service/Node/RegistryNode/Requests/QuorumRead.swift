import Autobase
import ByteCoding
import Corestore
import Hypercore
import Registry

/// Asks the indexers for their signing progress, once for all calls that are waiting for a fresh state.
final class QuorumRead {
  /// Whether a quorum read can succeed. JavaScript indexers count toward the majority, but confirm no reads.
  enum Prospect: UInt64 {
    /// The indexers that can confirm reads are not a majority.
    case hopeless
    /// If a majority of the indexers is up, it can confirm reads.
    case good
    /// The indexers known to be up are a majority only with one that cannot confirm reads.
    case poor
  }

  /// When to call ``ask()`` while calls wait. The question is repeated, since an indexer may have had no connection.
  private(set) var nextQuestionTime: UInt64 = 0
  private unowned let driver: NodeDriver
  private let now: () -> UInt64
  private var freshness = Freshness()
  private var asked: UInt64
  private var own: Freshness.Answer?
  /// The newest questions that no majority has answered yet.
  private var open: [(question: UInt64, time: UInt64)] = []
  /// How long a majority took to answer the last questions.
  private var roundTrips: [UInt64] = []

  /// Question numbers begin at the clock's time: the stage for peers may still hold answers to an earlier stage for calls.
  init(_ driver: NodeDriver, now: @escaping () -> UInt64) {
    (self.driver, self.now, asked) = (driver, now, now() << 10)
  }

  private var node: RegistryNode { driver.node }

  var prospect: Prospect { driver.prospect(at: now()) }

  /// Whether so many indexers are known to be out of reach that the others are no majority.
  var isLost: Bool { driver.lacksMajority(at: now()) }

  var hasOpenQuestion: Bool { !open.isEmpty }

  /// How long a call with the consistency `current` waits for a majority's answer. The shortest round trip counts, since the
  /// others may include a stalled link.
  var patience: UInt64 { max(Patience.confirmation, min(4 * (roundTrips.min() ?? 0), 4_000)) }

  /// Returns the number of the next question. A call cannot use one in flight, whose answers may be older than the call.
  func join() -> UInt64 {
    nextQuestionTime = 0
    return asked + 1
  }

  func hasConfirmed(_ state: CallState) -> Bool {
    guard let question = state.question, freshness.confirmed >= question else { return false }
    return !state.isAboutMembers || hasAppliedVotes(before: question)
  }

  /// Whether the node has applied a majority's logs as far as their answers say. Only that reveals a final change of the
  /// members, which need not change the view.
  private func hasAppliedVotes(before question: UInt64) -> Bool {
    let answers = driver.answers
    let isSo = try? node.base.reading {
      try node.base.activeIndexers.count { key in
        guard let answer = answers[key], answer.question >= question else { return key == node.localKey }
        return try node.base.member(key)?.length ?? 0 >= answer.logLength
      } > node.base.activeIndexers.count / 2
    }
    return isSo == true
  }

  func ask() {
    (asked, nextQuestionTime) = (asked + 1, now() + 100)
    open = open.suffix(63) + [(asked, now())]
    own = node.answer(to: asked)
    driver.ask(asked, at: now())
  }

  /// Takes in the answers, and new signatures.
  func update() {
    var answers = driver.answers.filter { $0.value.question <= asked }
    if let key = node.localKey { answers[key] = own }
    try? node.base.reading {
      let signed = Checkout(key: node.base.systemKey, length: try node.base.view(RegistryView.name).signedLength)
      freshness.hear(answers, signed: signed, voters: node.base.activeIndexers)
    }
    guard let newest = open.lastIndex(where: { $0.question <= freshness.confirmed }) else { return }
    roundTrips = roundTrips.suffix(7) + [now() - open[newest].time]
    open.removeFirst(newest + 1)
  }
}

extension RegistryNode {
  /// What the node answers to a ``QuorumRead``. Another process may have signed with its key a moment ago.
  func answer(to question: UInt64) -> Freshness.Answer? {
    try? store.read {
      try base.refresh()
      return try base.signingBound(of: RegistryView.name).map {
        Freshness.Answer(question: question, mark: $0, logLength: base.local?.length ?? 0)
      }
    }
  }
}
