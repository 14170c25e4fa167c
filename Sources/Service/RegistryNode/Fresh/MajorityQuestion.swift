import Autobase
import ByteCoding
import Corestore
import Registry

/// Asks the indexers how far they have got, on behalf of all calls that want a fresh state at one moment.
final class MajorityQuestion {
  /// Whether a call waits for a question that has not gone out yet.
  private(set) var isDue = false
  private unowned let driver: NodeDriver
  private var freshness = Freshness()
  private var asked: UInt64
  private var own: Freshness.Answer?

  /// The stage for peers outlasts that for calls, so the numbers begin above all that an earlier process can have used.
  init(_ driver: NodeDriver, now: UInt64) { (self.driver, asked) = (driver, now << 10) }

  private var node: RegistryNode { driver.node }

  /// False while signing depends on indexers whose programs do not answer. Answering came with the operation `once`.
  func canBeAsked(isSilent: (Fixed32) -> Bool) -> Bool {
    let (indexers, once) = (node.base.activeIndexers, DatabaseOperation.Common.once.rawValue)
    let able = indexers.filter { $0 == node.localKey || driver.card(of: $0)?.operations.contains(once) == true }
    return able.count == indexers.count || able.count { !isSilent($0) } > indexers.count / 2
  }

  /// The number of the next question. One that is on its way may have been answered before the call came.
  func join() -> UInt64 {
    isDue = true
    return asked + 1
  }

  func hasConfirmed(_ question: UInt64) -> Bool { freshness.confirmed >= question }

  func ask(at now: UInt64) {
    (asked, isDue) = (asked + 1, false)
    own = node.mark.map { Freshness.Answer(question: asked, mark: $0) }
    driver.ask(asked, at: now)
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
  /// What the node answers to a ``MajorityQuestion``. Another process may have signed with its key a moment ago.
  var mark: Checkout? {
    try? store.read {
      try base.refresh()
      return try base.signingBound(of: RegistryView.name)
    }
  }
}
