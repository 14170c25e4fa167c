import Autobase
public import ByteCoding
public import Registry

/// Which operations the members know, as far as the running node has heard.
extension NodeDriver {
  /// The members that may not know an operation; see ``RegistryNode/membersInDoubt(about:card:)``.
  public func membersInDoubt(about operation: RegistryOperation) throws -> MembersInDoubt? {
    try node.membersInDoubt(about: operation) { [self] in card(of: $0) }
  }

  /// Notes that a trusted peer without a card named the log that it writes. Only versions of our program from before
  /// cards do so, and these know four operations.
  public func answered(_ writer: Fixed32) {
    guard writer != Fixed32(), card(of: writer) == nil else { return }
    answers.insert(writer)
    confirmAnswers()
  }

  /// If the store fails, the next exchange of cards tries again.
  private func confirmAnswers() {
    guard !answers.isEmpty, isOurTurn,
      (try? node.confirm(Confirmations(Array(answers), operationCount: 4))) != nil
    else { return }
    answers = []
  }

  /// Stores what other members confirm, and passes on what this node confirms.
  func exchangeConfirmations() {
    guard isOurTurn else { return }
    confirmAnswers()
    let members = Set(node.base.info.indexers.map(\.key))
    var heard = Confirmations()
    for member in members { card(of: member).map { heard.merge($0.confirmations) } }
    // If the store fails, the next exchange of cards tries again.
    try? node.confirm(heard)
    if let all = try? node.confirmations() { cards.confirmations = all }
  }
}
