import ByteCoding
import HTTP
import NodeHTTP
import ProtomuxRPC
import RegistryCalls
import RegistryHTTP
import Transport

/// Passes the calls of HTTP clients to the commands of `--exec` and `--exec-lines`.
extension CommandService: HTTPMethods {
  var methods: [String] { handlers.keys.sorted().map(\.text) }

  func run(
    _ method: String, _ value: [UInt8], for caller: Fixed32, on loop: TransportLoop,
    isAbandoned: @escaping @Sendable () -> Bool,
    _ reply: @escaping (HTTPResponse) -> Void
  ) {
    if let text = refusal(ofCommand: method, for: caller) {
      return reply(Router.refusal(.forbidden, code: FailureCode.notAuthorized.rawValue, text))
    }
    // It only travels through the thread of the command, back to the event loop.
    nonisolated(unsafe) let reply = reply
    let call = CommandCall(
      caller: "http", method: method, value: value, timeout: commandTimeout, pending: pending,
      isAbandoned: isAbandoned, answer: { result in loop.execute { reply(Self.response(result)) } })
    pending.add()
    if handlers[method]?.submit(call) != true { call.fail(.busy) }
  }

  private static func response(_ result: Result<[UInt8], RPCError>) -> HTTPResponse {
    switch result {
    case .success(let output): return HTTPResponse(.ok, type: "application/octet-stream", output)
    case .failure(let error):
      let code = error.cause?.code ?? "COMMAND_FAILED"
      let status: HTTPStatus =
        switch code {
        case "BUSY", "STOPPING": .unavailable
        case "COMMAND_TIMEOUT": .gatewayTimeout
        default: .serverError
        }
      return Router.refusal(status, code: code, error.cause?.message ?? error.message)
    }
  }
}
