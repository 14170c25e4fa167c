import ByteCoding
import ProtomuxRPC
import RegistryCalls
import ToolKit
import TransportToolKit

/// The writes of `--wait-signed` that a server has stored, until one says that they are signed.
///
/// Unless they count once, they are never sent again. Any node can tell the outcome of a ticket. For the other writes, a status that their server
/// gave afterwards names a place in each log, and any node can tell when all up to there is signed.
struct StoredWrites {
  enum Question: Hashable, Sendable {
    case status
    case signed(status: [UInt8])
    case outcome(ticket: [UInt8])

    var call: (method: String, request: [UInt8]) {
      switch self {
      case .status: ("status", [])
      case .signed(let status): (RegistryMethod.waitSigned, status)
      case .outcome(let ticket): ("outcome", ticket)
      }
    }
  }

  struct Write {
    let number: Int
    /// The reply of the call, once it is signed.
    let reply: [UInt8]
    let server: ServerArgument
    /// What to ask next.
    var question: Question
  }

  private var all: [Write] = []
  /// What the server was asked on this connection, and has not answered.
  private var asked: Set<Question> = []

  mutating func add(_ write: Write) { all.append(write) }

  /// Returns the questions that are due, and marks them as asked. Only one `wait-signed` is in flight at a time.
  mutating func takeQuestions() -> [Question] {
    var hasSigned = asked.contains { if case .signed = $0 { true } else { false } }
    var due: [Question] = []
    for write in all {
      if case .signed = write.question {
        if hasSigned { continue }
        hasSigned = true
      }
      if asked.insert(write.question).inserted { due.append(write.question) }
    }
    return due
  }

  mutating func connectionEnded() { asked = [] }

  mutating func askAgain(_ question: Question) { asked.remove(question) }

  /// Whether some write has neither a ticket nor a status yet, so that only its own server can confirm it.
  var needsStatus: Bool { all.contains { $0.question == .status } }

  func hasWrites(atOtherThan server: ServerArgument) -> Bool { all.contains { $0.server.key != server.key } }

  /// Takes a final answer of the server.
  ///
  /// - Returns: the calls that end with it, and their results.
  mutating func told(
    _ question: Question, _ answer: Result<[UInt8], RPCError>, by server: ServerArgument
  ) -> [(number: Int, result: Result<[UInt8], RPCError>, isDecided: Bool)] {
    asked.remove(question)
    switch answer {
    case .success(let status) where question == .status:
      for index in all.indices where all[index].server.key == server.key {
        if case .outcome = all[index].question { continue }
        // A question that is open keeps its writes, or a steady stream of new ones would never let it end.
        if all[index].question == .status || !asked.contains(all[index].question) {
          all[index].question = .signed(status: status)
        }
      }
      return []
    case .success(let bytes):
      let reply = Decision(bytes)?.bytes
      return take { $0.question == question }.map { ($0.number, .success(reply ?? $0.reply), true) }
    case .failure(let error):
      let writes = take { $0.question == question }
      if case .outcome = question, CallFailure(error).status == .refused {
        return writes.map { ($0.number, .failure(error), true) }
      }
      let reason = error.cause.map { ": " + $0.message } ?? ""
      let text = "the server has stored the write, but cannot report when the write is signed" + reason
      return writes.map { ($0.number, .failure(.requestFailed(.init(text, code: "CANNOT_WAIT"))), false) }
    }
  }

  mutating func take(where isMeant: (Write) -> Bool) -> [Write] {
    defer { all.removeAll(where: isMeant) }
    return all.filter(isMeant)
  }
}

extension RPCError {
  var isLostConnection: Bool { code == .channelClosed || code == .channelDestroyed }
}
