internal import NIOCore
internal import ProtomuxRPC

/// Collects the calls of all connections of a server and passes them to the service in one batch. Belongs to the event
/// loop.
final class RPCDispatcher: @unchecked Sendable {
  private let service: any RPCService
  let turns: Turns
  private var calls: [RPCCall] = []
  private var isScheduled = false
  /// The number of open connections. With only one, there is nothing to wait for.
  var connectionCount = 0

  init(service: any RPCService, turns: Turns) {
    self.service = service
    self.turns = turns
  }

  func add(_ call: RPCCall) { calls.append(call) }

  /// Called when the input of one connection is complete. Asks the service immediately when there is no other
  /// connection, otherwise after all sockets that are ready at the moment were read.
  func readCompleted(on eventLoop: any EventLoop) {
    guard !calls.isEmpty else { return }
    if connectionCount == 1 { return dispatch() }
    guard !isScheduled else { return }
    isScheduled = true
    eventLoop.execute { [self] in
      isScheduled = false
      dispatch()
    }
  }

  private func dispatch() {
    let batch = calls
    calls = []
    let outcomes = service.respond(to: batch)
    precondition(outcomes.count == batch.count, "a service gives one outcome for each call")
    for (call, outcome) in zip(batch, outcomes) where !call.request.isEvent {
      switch outcome {
      case .value(let value): call.part.respond(to: call.request.id, on: call.channel, .success(value))
      case .failure(let error): call.part.respond(to: call.request.id, on: call.channel, .failure(error))
      case .deferred: call.part.deferredCount += 1
      }
    }
    for call in batch { call.part.flushOnce() }
  }
}
