import Autobase
import ByteCoding
import Corestore
import Hypercore
import Registry

/// Asks the indexers how far they have got, on behalf of all calls that want a fresh state at one moment.
final class QuorumRead {
  /// What asking promises, where JavaScript nodes or earlier releases are among the indexers: they sign, and do not answer.
  enum Prospect: UInt64 {
    /// Those that answer are no majority.
    case hopeless
    /// Whatever majority is up can answer, too.
    case good
    /// The majority that is up needs one that does not answer, unless the node has just not heard of the others yet.
    case poor
  }

  /// Whether a call waits for a question that has not gone out yet.
  private(set) var isDue = false
  private unowned let driver: NodeDriver
  private let now: () -> UInt64
  private var freshness = Freshness()
  private var asked: UInt64
  private var own: Freshness.Answer?

  /// The stage for peers outlasts that for calls, so the numbers begin above all that an earlier process can have used.
  init(_ driver: NodeDriver, now: @escaping () -> UInt64) {
    (self.driver, self.now, asked) = (driver, now, now() << 10)
  }

  private var node: RegistryNode { driver.node }

  var prospect: Prospect { driver.prospect(at: now()) }

  /// The number of the next question. One that is on its way may have been answered before the call came.
  func join() -> UInt64 {
    isDue = true
    return asked + 1
  }

  func hasConfirmed(_ progress: CallState) -> Bool {
    guard let question = progress.question, freshness.confirmed >= question else { return false }
    return !progress.isAboutMembers || hasAppliedVotes(before: question)
  }

  /// A change of the members need not change the view, so no mark shows it. But a majority has voted for one that is final.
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
    (asked, isDue) = (asked + 1, false)
    own = node.answer(to: asked)
    driver.ask(asked, at: now())
  }

  /// Takes in the answers, and new signatures.
  func look() {
    var answers = driver.answers.filter { $0.value.question <= asked }
    if let key = node.localKey { answers[key] = own }
    try? node.base.reading {
      let signed = Checkout(key: node.base.systemKey, length: try node.base.view(RegistryView.name).signedLength)
      freshness.hear(answers, signed: signed, voters: node.base.activeIndexers)
    }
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
