import ProtomuxRPC
import Transport

/// Hands calls to a connection, from any thread, and posts their replies.
struct CallSender: Sendable {
  let method: String
  let attemptMilliseconds: UInt64
  let asksForStatus: Bool
  let mailbox: Mailbox<CallEvent>
  let loop: TransportLoop

  func send(_ batch: CallWindow.Batch, on client: RPCClient, _ connection: Int) {
    let (numbers, now) = (batch.numbers, monotonicMilliseconds())
    guard !numbers.isEmpty else { return }
    let rest = batch.deadline > now ? batch.deadline - now : 1
    // A call that has only one attempt gets all of the time.
    let limit = batch.isRepeatable ? min(attemptMilliseconds, rest) : rest
    client.call(method, batch: batch.bodies, timeoutMilliseconds: limit) { index, result in
      mailbox.post(.finished(numbers[index], connection: connection, result), from: loop)
    }
    // Right behind the writes, so that a node that is stopping answers both.
    if asksForStatus { ask(.status, on: client, connection) }
  }

  /// Questions have no limit of their own: another server would wait for the same signatures.
  func ask(_ question: StoredWrites.Question, on client: RPCClient, _ connection: Int) {
    client.call(question.call.method, question.call.request, timeoutMilliseconds: nil) {
      mailbox.post(.told(question, connection: connection, $0))
    }
  }
}
