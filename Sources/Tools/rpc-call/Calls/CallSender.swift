import Basics
import ProtomuxRPC
import RegistryCalls
import Transport

/// Hands calls to a connection, from any thread, and posts their replies.
struct CallSender: Sendable {
  let method: String
  let options: CallOptions
  let sendsIDs: Bool
  let attemptMilliseconds: UInt64
  let asksForStatus: Bool
  let asksForExpectation: Bool
  let load: LoadName?
  /// The timeout for requests about signatures; nil if failing over would not help.
  let questionMilliseconds: UInt64?
  let mailbox: Mailbox<CallEvent>
  let loop: TransportLoop

  func send(_ batch: CallWindow.Batch, on client: RPCClient, _ connection: Int) {
    let (numbers, now) = (batch.numbers, SystemClock.monotonic.milliseconds)
    guard !numbers.isEmpty else { return }
    let rest = batch.deadline > now ? batch.deadline - now : 1
    // A call that has only one attempt gets all of the time.
    let limit = batch.isRepeatable ? min(attemptMilliseconds, rest) : rest
    // In one task, so that they leave together.
    loop.execute {
      for (index, body) in batch.bodies.enumerated() {
        var options = options
        if sendsIDs { (options.id, options.key) = (batch.options[index].id, batch.options[index].key) }
        options.asksForExpectation = asksForExpectation
        let name = options.method(method)
        client.call(load?.method(name) ?? name, body, timeoutMilliseconds: limit) {
          mailbox.post(.finished(numbers[index], connection: connection, $0), from: loop)
        }
      }
      // Right behind the writes, so that a node that is stopping answers both.
      if asksForStatus { ask(.status, on: client, connection) }
    }
  }

  func ask(_ question: StoredWrites.Question, on client: RPCClient, _ connection: Int) {
    client.call(question.call.method, question.call.request, timeoutMilliseconds: questionMilliseconds) {
      mailbox.post(.told(question, connection: connection, $0))
    }
  }
}
