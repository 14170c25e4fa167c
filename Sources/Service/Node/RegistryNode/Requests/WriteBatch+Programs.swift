import JSON
import Registry

/// The operations of programs. Every member will run them, so the called node lets only those into the log that its own program
/// answers, and always in the same way.
extension WriteBatch {
  private typealias Answer = Result<ProgramAnswer, WriteRefusal>

  /// Adds the operation of a program, which must accept it as the records are now.
  mutating func run(_ program: Definition.Program, _ request: [UInt8]) throws {
    try claim(.null)
    try flush()
    let answer = try answer(of: program, request)
    switch answer {
    // The refusal of a call with an id, or of one that must be stored, goes into the log, too.
    case .failure(let refusal) where !(countsOnce || mustStore) || refusal.isFailure: throw refusal
    case .failure: break
    case .success(let answer): try checkKeys(answer.changes)
    }
    try check { try $0.rule.check(answer.get().changes, in: $0.records) }
    try requireRepeatable(program, request, answer)
    try add([.program(program, request: request)], hasTicket: true)
  }

  private func answer(of program: Definition.Program, _ request: [UInt8]) throws -> Answer {
    do { return .success(try rule.answer(of: program, request, in: records)) } catch let refusal as WriteRefusal {
      if refusal.isFailure { rule.programs?.didRefuseCall(of: program) }
      return .failure(refusal)
    }
  }

  /// Once in the log, an answer that depends on the time or on chance would give each member a view of its own.
  private func requireRepeatable(_ program: Definition.Program, _ request: [UInt8], _ first: Answer) throws {
    func effect(_ answer: Answer) throws -> [UInt8] {
      switch answer {
      case .success(let answer): try DatabaseOperation.write(answer.changes).encoded() + (answer.reply ?? [])
      case .failure(let refusal): refusal.stored
      }
    }
    let isRepeatable = try rule.programs?.isRepeatable(program) {
      try effect(answer(of: program, request)) == effect(first)
    }
    guard isRepeatable == false else { return }
    throw RegistryFailure.refused(
      "The program \(program.fileName) is not deterministic: it gave two different answers to the same "
        + "request. If it needs the time or a random value, pass that value in the request", .notDeterministic)
  }
}
