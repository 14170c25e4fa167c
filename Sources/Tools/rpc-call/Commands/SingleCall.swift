import HypercoreCrypto
import JSON
import ProtomuxRPC
import ToolKit
import Transport
import TransportToolKit

struct SingleCall {
  let settings: CallRunner.Settings
  let coding: MethodCoding
  let options: OutputOptions
  let json: String?

  func run() throws -> ExitStatus {
    let body = try SingleRequest(coding: coding).body(argument: json)
    let output = Output.standard()
    switch try settings.call(body) {
    case .failure(let error): throw CallFailure(error).toolError(settings)
    case .success(let reply):
      let answer: MethodCoding.Answer
      do { answer = try coding.answer(reply, keyText: options.text) } catch {
        throw CallFailure.unreadable(error).toolError(settings)
      }
      switch answer {
      case .done: break
      case .notFound: return .negative
      case .value(let value):
        if output.isTerminal, !options.json {
          try output.line(value.text(indentation: 2))
        } else {
          try output.line(value)
        }
      }
    }
    try output.flush()
    return .success
  }
}

/// Makes one call whose request and reply are raw bytes.
struct RawCall {
  let settings: CallRunner.Settings
  let force: Bool

  func run() throws -> ExitStatus {
    var reader = try RecordReader(path: "-", framing: .whole, limit: MethodCoding.maximumBodySize)
    let body = try reader.next() ?? []
    switch try settings.call(body) {
    case .failure(let error): throw CallFailure(error).toolError(settings)
    case .success(let reply):
      let output = Output.standard()
      try output.writeData(reply, force: force, hint: "or use --binary")
      try output.flush()
    }
    return .success
  }
}

extension CallRunner.Settings {
  fileprivate func call(_ body: [UInt8]) throws -> Result<[UInt8], RPCError> {
    let runner = CallRunner(self, loop: try TransportLoop.main)
    runner.mailbox.post(.requests([CallRequest(body: body)], weight: 0))
    runner.mailbox.post(.inputEnded(nil))
    var result = Result<[UInt8], RPCError>.failure(.closed)
    try runner.run { for (_, outcome) in $0 { result = outcome } }
    return result
  }
}

extension TransportLoop {
  /// The event loop of all connections. It runs until the process ends.
  static var main: TransportLoop { get throws { try started.get() } }

  private static let started = Result<TransportLoop, ToolError> { () throws(ToolError) in try forTool() }
}

extension CallFailure {
  /// The error with which the tool ends when its only call has failed.
  func toolError(_ settings: CallRunner.Settings) -> ToolError {
    var text = "\(settings.method): \(message)"
    if code != "ERROR" { text += " (\(code))" }
    if let context { text += ", \(context)" }
    var hints: [String] = []
    if status == .refused, code == "NOT_AUTHORIZED" || message == "Not authorized" {
      hints = [
        "this caller's key is \(KeyIdentifier.encode(settings.identity.publicKey)); "
          + "the server must allow it, and --identity keeps it the same"
      ]
    }
    if code == RPCError.unknownMethod("").code?.rawValue, let text = MethodCoding.unknownMethodText(settings.method) {
      hints.append(text)
    }
    return ToolError(status, text, hints: hints)
  }
}
