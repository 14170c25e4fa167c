import ByteCoding

/// A request that has not ended.
struct PendingRequest: Sendable {
  let task: DHTTask
  let purpose: Purpose
  let transaction: UInt16
  let to: DHTAddress
  let bytes: [UInt8]
  let socket: DHTSocket
  let sends: Int
  let isUrgent: Bool
  let answerDelay: UInt64

  /// How often it was sent, and when for the first and the last time.
  var sentCount = 0
  var firstSent: UInt64 = 0
  var lastSent: UInt64 = 0
  /// Whether its first try was not answered in time.
  var isSlow = false
  /// Whether it is to be sent, for the first time or again, as soon as there is room.
  var isWaiting = false

  /// When the answer to the last try is late.
  var deadline: UInt64 { lastSent + Self.patience + answerDelay }

  /// How long each try waits for an answer.
  static let patience: UInt64 = 1000

  /// The reason for the request, which decides what its end means.
  enum Purpose: Hashable, Sendable {
    /// The module on top waits for it.
    case caller
    case query(DHTTask)
    case commit(DHTTask)
    /// A node of the table must answer to stay there.
    case check(Fixed32, afterHint: Bool)
    /// So must this one, or the other one takes its place.
    case replacement(Fixed32, by: DHTAddress)
    /// Does an answer reach the server socket?
    case natTest
    /// The same, for several nodes at once.
    case firewallCheck
    /// Nothing depends on it.
    case hint

    /// Whether silence means that the node is down. The answer to a NAT test may not get through, and a command of the
    /// module on top may remain unanswered for other reasons.
    var isAnsweredByLivingNodes: Bool {
      switch self {
      case .query, .check, .replacement, .hint: true
      case .caller, .commit, .natTest, .firewallCheck: false
      }
    }
  }
}
