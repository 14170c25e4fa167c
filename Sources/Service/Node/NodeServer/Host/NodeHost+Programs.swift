import ByteCoding
import HypercoreCrypto
import ProtomuxRPC
import Registry
import RegistryNode
import Transport

/// The node's part in `registry-admin fetch-programs`. It only passes bytes on, and never installs a program.
extension NodeHost {
  /// Answers `programs.read`. Programs are not part of the database, so a public one does not give them to everybody.
  func readProgram(_ call: RPCCall) -> RPCOutcome {
    guard gate.knows(call.peer.publicKey) else { return .value([ProgramRequest.Answer.notAllowed.rawValue]) }
    do {
      let request = try ProgramRequest(decoding: call.request.value)
      let (answer, part) = (node.application.programs as? any ProgramSource)?.read(request) ?? (.absent, [])
      return .value([answer.rawValue] + part)
    } catch { return .failure(RPCError(RegistryFailure.undecodable("\(error)"))) }
  }

  /// Answers `programs.relay`, whose request is a peer's server key and a ``ProgramRequest`` for it. The reply is the
  /// peer's, or empty if there is none. The node's connections also reach peers that a tool could not dial.
  func relayProgram(_ call: RPCCall) -> RPCOutcome {
    let request = call.request.value
    guard let peer = Fixed32(Array(request.prefix(32))).flatMap(survey.connection) else { return .value([]) }
    let (body, probe) = (Array(request.dropFirst(32)), ProgramRequest.probe)
    let timeout = (try? ProgramRequest(decoding: body))?.offset == UInt64(probe.offset) ? probe.milliseconds : 20_000
    peer.ask(NodeMethod.readProgram.rawValue, body, timeoutMilliseconds: timeout) { reply in
      call.reply(.success(reply ?? []))
    }
    return .deferred
  }
}
