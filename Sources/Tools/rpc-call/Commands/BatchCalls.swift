import CompactEncoding
import JSON
import ProtomuxRPC
import ToolKit
import Transport

/// Makes a call for each request on standard input, and prints a result line for each call, in the same order.
struct BatchCalls {
  let settings: CallRunner.Settings
  let coding: MethodCoding
  let options: OutputOptions
  let showsProgress: Bool
  /// Whether to report invalid requests and continue, instead of ending the batch.
  let keepsGoing: Bool

  func run() throws -> ExitStatus {
    let output = Output.standard()
    let total = Progress.isShown(always: showsProgress) ? InputThread.lineCount() : nil
    var progress = Progress(settings.method, total: total, always: showsProgress)
    var status = ExitStatus.success
    var count = 0
    var tally = BatchTally()
    let runner = CallRunner(settings, loop: try TransportLoop.main)
    try InputThread.start(coding, keepsGoing: keepsGoing, runner.mailbox)
    do {
      try runner.run { results in
        for (request, result) in results {
          let outcome = request.problem.map { .failure(CallFailure($0)) } ?? outcome(result)
          if case .failure(let failure) = outcome { status = .worse(status, failure.status) }
          tally.add(outcome, line: request.line)
          try output.line(line(request, outcome))
        }
        try output.flush()
        count += results.count
        progress.advance(by: UInt64(results.count))
      }
    } catch var error as ToolError {
      // The reason why the batch ended matters more than the failures of single calls.
      if let next = tally.next { error.hints.append(next) }
      throw error
    }
    if count == 0 { Messages.warning("standard input has no request") }
    if let summary = tally.summary { Messages.error(summary) }
    if let next = tally.next { Messages.hint(next) }
    return status
  }

  private func outcome(_ result: Result<[UInt8], RPCError>) -> Result<JSON?, CallFailure> {
    switch result {
    case .failure(let error): return .failure(CallFailure(error))
    case .success(let reply):
      do throws(DecodingError) {
        switch try coding.answer(reply, keyText: options.text) {
        case .done: return .success(nil)
        case .value(let value): return .success(value)
        case .notFound: return .failure(.notFound)
        }
      } catch {
        return .failure(.unreadable(error))
      }
    }
  }

  private func line(_ request: CallRequest, _ outcome: Result<JSON?, CallFailure>) -> JSON {
    var object = JSONObject()
    switch outcome {
    case .success(let value):
      object["ok"] = true
      if let name = request.name { object["name"] = .string(name) }
      if let members = value?.object {
        for (name, member) in members { object[name] = member }
      } else if let value {
        object["value"] = value
      }
    case .failure(let failure):
      object["ok"] = false
      if let name = request.name { object["name"] = .string(name) }
      for (name, member) in failure.members { object[name] = member }
    }
    if request.isRepeated { object["repeated"] = true }
    return .object(object)
  }
}
