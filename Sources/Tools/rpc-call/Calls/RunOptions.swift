import ByteCoding
import HypercoreCrypto
import ProtomuxRPC
import RegistryCalls
import RegistryClient

/// The call options of one run, and their fallback for servers that do not know them.
struct RunOptions {
  private var negotiation: Negotiation
  /// Whether the calls were meant to have the consistency `current`.
  private let isCurrent: Bool
  /// Whether the calls are writes that go only to a server that has told its terms, and are repeated only under ids.
  private(set) var isCareful = false
  /// Whether the caller itself asks for the signatures of what a server has answered.
  private(set) var asksForSignatures = false
  /// Whether a node without a majority is to say what it expects of a write.
  private(set) var asksForExpectation = false
  /// The load whose name the calls carry; nil once a server has not understood it.
  private(set) var load: Load?
  private let kind: CallKind
  private var once: OnceKey?
  private var nextID: WriteID?
  /// How often each request has come so far, by the hash of its meaning.
  private var counts: [Fixed32: UInt64] = [:]
  private var hasUnrepeatable = false

  /// The options of a call that only prepares the user's calls.
  init(question kind: CallKind) {
    (self.kind, isCurrent) = (kind, kind.ownConsistency == .current)
    negotiation = Negotiation(CallOptions(kind.ownConsistency), method: kind.method)
  }

  init(_ settings: CallSettings, _ kind: CallKind, load: Load?) {
    self.load = load
    var options = CallOptions(settings.consistency(of: kind))
    (once, self.kind, isCurrent) = (settings.once, kind, options.consistency == .current)
    options.keepsOrder = isCurrent && settings.isStream && kind.effect != .reads
    options.isAwaited =
      settings.waitsUntilSigned && options.consistency == .local && kind.isAboutRecords && kind.effect != .reads
    // A command may have a name like that of a method about records.
    if options == CallOptions(), !kind.isAboutRecords, once?.isActive != true { options = .unstated }
    negotiation = Negotiation(options, method: kind.method)
    isCareful = settings.isCareful && kind.followsDefaults && kind.effect != .reads
    asksForSignatures = settings.waitsUntilSigned && !(kind.effect == .reads && consistency == .settled)
    asksForExpectation = countsOnce && !settings.waitsUntilSigned && kind.isAboutRecords && !isCurrent
  }

  /// The options to send, apart from ids.
  var sent: CallOptions { negotiation.options }
  var consistency: Consistency { sent.consistency }
  var sentMethod: String { negotiation.sentMethod }
  var lacksMajority: Bool {
    get { negotiation.lacksMajority }
    set { negotiation.lacksMajority = newValue }
  }
  var standsIn: Bool { negotiation.standsIn }
  /// Whether each reply has a standing. That of a JavaScript server has none.
  var marksReplies: Bool { isCurrent && sent.isStated }
  var countsOnce: Bool { once?.isActive == true }

  /// Whether a write without an id is never sent twice. Its second copy could undo a newer write.
  var sendsOnlyOnce: Bool { isCareful || marksReplies }

  func reported(_ error: RPCError) -> RPCError { negotiation.reported(error) }

  func marked(_ reply: [UInt8]) throws(RPCError) -> MarkedReply { try negotiation.marked(reply) }

  /// Gives a request the next id, with which it can be repeated.
  mutating func identify(_ request: CallRequest) -> CallRequest {
    guard let once, request.problem == nil || nextID != nil else { return request }
    var request = request
    request.options.id = nextID ?? WriteID(key: Array(once.text.utf8), method: kind.method, request: request.body)
    if nextID == nil, let first = request.options.id { load?.noteSeries(first.series) }
    nextID = request.options.id
    nextID?.number += 1
    if let key = once.key, request.problem == nil {
      let hash = Blake2b.hash(kind.meaning(request.body))
      request.options.key = WriteKey(hash: key.hash, number: counts[hash, default: 0])
      counts[hash, default: 0] += 1
    }
    hasUnrepeatable = hasUnrepeatable || !request.isRepeatable
    if once.isActive { request.isRepeatable = true }
    return request
  }

  /// To be called when requests may reach a server.
  func sending() { if hasUnrepeatable, countsOnce { once?.isAtStake = true } }

  /// Drops an option that a server does not know. That server has not run the call.
  ///
  /// - Returns: whether the calls must be made again.
  mutating func fallBack(after error: RPCError) -> Bool {
    guard concernsOptions(error) else { return false }
    if load != nil, LoadName(leftIn: error.message) != nil {
      load.take()?.noteUnknownName()
    } else {
      let wasSettled = consistency == .settled && !isCurrent
      guard sent.method(kind.method) != kind.method, negotiation.fallBack(after: error, hasID: countsOnce) else {
        return false
      }
      if wasSettled { asksForSignatures = true }
    }
    return true
  }

  func concernsOptions(_ error: RPCError) -> Bool { negotiation.concernsOptions(error) }
}
