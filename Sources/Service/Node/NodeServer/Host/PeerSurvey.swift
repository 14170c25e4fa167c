import ByteCoding
import HypercoreCrypto
import JSON

/// Asks the connected nodes what they wait for. Callers that arrive during a survey share its result.
final class PeerSurvey {
  private var connections: [PeerCall] = []
  private var callers: [([JSON]) -> Void] = []

  private static let timeoutMilliseconds: UInt64 = 1_000
  private static let maximumAnswerByteCount = 1 << 20

  func add(_ peerCall: PeerCall) {
    connections.removeAll { !$0.isConnected }
    connections.append(peerCall)
  }

  func connection(to server: Fixed32) -> PeerCall? { connections.last { $0.isConnected && $0.serverKey == server } }

  /// - Parameters:
  ///   - servers: the keys of the nodes. Other connections are those of callers and readers.
  ///   - completion: gets an object for each node that has answered.
  func ask(_ servers: Set<Fixed32>, completion: @escaping ([JSON]) -> Void) {
    let asked = servers.sorted().compactMap(connection)
    guard !asked.isEmpty else { return completion([]) }
    callers.append(completion)
    guard callers.count == 1 else { return }
    var answers = [JSON?](repeating: nil, count: asked.count)
    var openCount = asked.count
    for (index, peerCall) in asked.enumerated() {
      peerCall.ask("node-status", timeoutMilliseconds: Self.timeoutMilliseconds) {
        [self, key = peerCall.serverKey] answer in
        answers[index] = answer.flatMap { Self.waits(in: $0, of: key) }
        openCount -= 1
        if openCount == 0 { for caller in exchange(&callers, with: []) { caller(answers.compactMap(\.self)) } }
      }
    }
  }

  private static func waits(in status: [UInt8], of key: Fixed32) -> JSON? {
    guard status.count <= maximumAnswerByteCount, let waits = (try? JSON(parsing: status))?["waiting"]?.array else {
      return nil
    }
    return [
      "rpcKey": .string(KeyIdentifier.encode(key)), "waiting": .array(waits.filter { $0["text"]?.string != nil }),
    ]
  }
}
