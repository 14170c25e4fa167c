public import HTTP
public import JSON
import Registry
public import RegistryNode

/// What to do next for a request.
public enum Step {
  case answer(HTTPResponse)
  /// Ask the node, and continue with the result.
  case ask(RegistryService.Call, (Result<[UInt8], RegistryFailure>) -> Step)
  /// Answer with what another thread makes, or if that is nil, go on otherwise.
  indirect case work(@Sendable () -> HTTPResponse?, otherwise: Step)
  /// Send the changes that a feed returns, now and whenever the view has changed.
  case follow(ChangeFeed)
  /// Answer with the output of the command of a method.
  case run(method: String, value: [UInt8])
  /// Answer with a ``NodeGraph``.
  case draw
  /// Ask the other nodes what they wait for, and answer with what they say.
  case askPeers(([JSON]) -> HTTPResponse)
}

extension Step {
  /// The step that `body` returns, or the answer that it throws.
  static func continuing(_ body: () throws -> Step) -> Step {
    do { return try body() } catch { return .answer(Refusal(explaining: error).response) }
  }

  static func answering(_ body: () throws -> HTTPResponse) -> Step { continuing { .answer(try body()) } }

  /// Answers when all that the node has stored is final and signed.
  static func whenSigned(_ response: HTTPResponse) -> Step {
    .ask(.init(right: .read, method: RegistryMethod.waitSigned, value: [])) { result in
      .answering {
        _ = try result.refusing()
        return response
      }
    }
  }

  /// Answers with the reply of a call, which is JSON.
  static func reply(of call: RegistryService.Call) -> Step {
    .ask(call) { result in .answering { .json(try result.refusing()) } }
  }

  /// Reads from the node and answers with the result.
  static func read(_ name: String, _ body: @escaping @Sendable (RegistryService) throws -> HTTPResponse) -> Step {
    look(name) { .done(try body($0)) }
  }

  /// The same for an answer that has the node's status; see ``RegistryService/Call/isReport``.
  static func report(_ name: String, _ body: @escaping @Sendable (RegistryService) throws -> HTTPResponse) -> Step {
    look(name, isReport: true) { .done(try body($0)) }
  }

  /// Looks at the database once, or, when that is not enough, again.
  ///
  /// - Parameters:
  ///   - name: the method as which the metrics count each look.
  ///   - state: lets `body` wait.
  static func look(
    _ name: String, isReport: Bool = false, state: CallState? = nil,
    _ body: @escaping @Sendable (RegistryService) throws -> Look
  ) -> Step {
    let found = Found()
    var call = RegistryService.Call(named: name) { service in
      do {
        found.look = try body(service)
      } catch let refusal as Refusal {
        found.look = .done(refusal.response)
      }
      // The size counts towards that of the batch.
      if case .done(let response) = found.look { return response.body }
      return []
    }
    (call.isReport, call.state) = (isReport, state)
    return .ask(call) { result in
      if case .failure(let failure) = result { return .answer(Refusal(failure).response) }
      switch found.look {
      case .more(let step)?: return step
      case .done(let response)?: return .answer(response)
      case nil: preconditionFailure("a question was answered without being asked")
      }
    }
  }

  /// What a question has found. It is asked and answered on one thread.
  private final class Found: @unchecked Sendable {
    var look: Look?
  }
}

/// The result of one look at the database: one call reads only so much, so that others need not wait for it.
enum Look {
  /// Look again, for the rest.
  case more(Step)
  case done(HTTPResponse)
}
