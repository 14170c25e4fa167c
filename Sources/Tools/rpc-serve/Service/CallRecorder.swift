import RegistryHTTP
import RegistryNode

/// Records the calls that `RequestScheduler` answers, for the audit log and the metrics.
final class CallRecorder {
  let log: WriteLog?
  /// How many calls were answered, by method and result; nil to count none.
  private(set) var counts: [NodeFigures.CallKind: UInt64]?

  init(_ host: NodeHost?, _ log: WriteLog?, counts: Bool) {
    (self.log, self.counts) = (log, counts ? [:] : nil)
    guard let host, log != nil || counts else { return }
    host.service.notesNames = log != nil
    host.calls.onAnswer = note
    host.calls.afterBatch = log?.flush
    host.auditWait = { [log] in log?.wait }
  }

  private func note(_ call: RegistryService.Call, _ result: RequestScheduler.Answer) {
    var (method, code) = (call.method, "OK")
    if case .failure(let failure) = result {
      // Anybody can make up names, and each label would stay for ever.
      (method, code) = (failure == .unknownMethod(call.method) ? "unknown" : method, failure.code)
    }
    counts?[.init(method: method, code: code), default: 0] += 1
    guard let log, call.writes, let notes = call.state else { return }
    switch result {
    case .success where notes.isTrial, .failure(.unknownMethod): break
    default:
      log.add(call.caller, notes.operation ?? call.method, names: notes.names, request: notes.request, result: code)
    }
  }
}
