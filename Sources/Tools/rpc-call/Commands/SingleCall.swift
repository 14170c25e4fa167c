import JSON
import ProtomuxRPC
import ToolKit

struct SingleCall {
  let lookup: MethodLookup
  let options: OutputOptions

  func run(_ source: SingleRequest) throws -> ExitStatus {
    var source = source
    let call = try call(&source)
    call.request.noteReplay()
    var answer: JSON?
    switch lookup.coding.outcome(of: call, keyText: options.text) {
    case .success(let value): answer = value
    case .failure(let failure):
      if failure.status == .negative {
        // A missing record is an answer, so --quiet leaves only the exit status.
        let isMissing = failure.message == CallFailure.notFound.message
        Messages.note("\(lookup.settings.method): \(isMissing ? "there is no such record" : failure.message)")
        return call.request.isUnconfirmed ? .ofUnconfirmedRead() : .negative
      }
      var error = failure.toolError(lookup.settings)
      if failure.code == RPCError.Code.unknownMethod.rawValue { error.hints += lookup.hints }
      if let ticket = call.request.ticket { error.hints.append(PendingWrite.hint(ticket)) }
      throw error
    }
    var status = ExitStatus.success
    if lookup.coding.kind.effect == .reads {
      if call.request.isUnconfirmed { status = .ofUnconfirmedRead() }
    } else if call.request.isUndecided {
      let expectsRefusal = call.request.expectsRefusal
      let members = PendingWrite.members(call.request.ticket, expectsRefusal: expectsRefusal, keyText: options.text)
      answer = .some(.object(JSONObject(members)))
      if call.request.isUnconfirmed {
        Messages.warning(PendingWrite.acceptance(count: 1, refusedCount: expectsRefusal ? 1 : 0))
        status = .unconfirmed
      } else {
        Messages.note("the write is stored, but " + PendingWrite.note)
        if expectsRefusal { Messages.warning(PendingWrite.warning(ofRefusing: "the write")) }
      }
    }
    // The key that was made for a new record.
    if call.request.label.count > 0 {
      answer = .object(JSONObject(Array(call.request.label) + (answer?.object ?? JSONObject())))
    }
    guard let answer else { return status }
    let output = Output.standard()
    let isTooWide = !options.json && output.briefWidth.map { BriefText.width(answer.text()) > $0 } == true
    try output.line(answer.text(indentation: isTooWide ? 2 : 0))
    try output.flush()
    return status
  }

  private func call(_ source: inout SingleRequest) throws -> CallRunner.Answered {
    defer { source.settle() }
    while true {
      let request: CallRequest
      do throws(ToolError) { request = try source.request(by: lookup) } catch {
        if try lookup.reconsider(fitsNothing: true) { continue }
        throw ToolError(error.status, error.message, hints: error.hints + lookup.hints)
      }
      for warning in request.warnings { Messages.warning(warning) }
      try source.refuseDoubts(about: request)
      let runner = try lookup.runner()
      let call = try runner.call(lookup.coding.kind, request)
      if case .failure = call.result { runner.closeLink() }
      if try !lookup.reconsider(after: call.result) { return call }
    }
  }
}

/// Makes one call whose request and reply are raw bytes.
struct RawCall {
  let settings: CallSettings
  let force: Bool

  func run() throws -> ExitStatus {
    var reader = try RecordReader(path: "-", framing: .whole, limit: CallRequest.maximumSize)
    let body = try reader.next() ?? []
    let call = try CallRunner(settings).call(CallKind(raw: settings.method), CallRequest(body: body))
    call.request.noteReplay()
    switch call.result {
    case .failure(let error): throw CallFailure(error).toolError(settings)
    case .success(let reply):
      let output = Output.standard()
      try output.writeData(reply, force: force, hint: "or use --binary")
      try output.flush()
    }
    return .success
  }
}

extension CallRequest {
  fileprivate func noteReplay() {
    if isReplayed {
      Messages.note(
        "replayed: this request was already sent with the same idempotency key, so it "
          + "is not applied again, and the earlier outcome still holds")
    }
  }
}
