import ByteCoding
import HypercoreCrypto
import ProtomuxRPC
import RegistryCalls

/// The call options of one run, and their fallback for servers of earlier releases.
struct RunOptions {
  private(set) var consistency = Consistency.local
  /// Whether the caller itself asks for the signatures of what a server has answered.
  private(set) var asksForSignatures = false
  /// Whether the user has chosen the key, and the servers are not known to be too old for that.
  private(set) var sendsKey = false
  /// Whether a node without a majority is to say what it expects of a write.
  private(set) var asksForExpectation = false
  /// The load whose name the calls carry; nil once a server has not understood it.
  private(set) var load: Load?
  private var kind = CallKind("")
  private var once: OnceKey?
  private var nextID: WriteID?
  /// How often each request has come so far, by the hash of its meaning.
  private var counts: [Fixed32: UInt64] = [:]
  private var hasUnrepeatable = false
  /// The last connection whose calls carried options that have since been dropped.
  private var outdatedConnection: Int?

  /// The default options, for a call that only prepares the user's calls.
  init() {}

  init(_ settings: CallSettings, _ kind: CallKind, load: Load?) {
    self.load = load
    (consistency, once, self.kind) = (settings.consistency(of: kind), settings.once, kind)
    asksForSignatures = settings.waitsUntilSigned && !(kind.effect == .reads && consistency == .settled)
    sendsKey = once?.key != nil
    asksForExpectation = once != nil && !settings.waitsUntilSigned && kind.isAboutRecords
  }

  var countsOnce: Bool { once != nil }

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
    request.isRepeatable = true
    return request
  }

  /// To be called when requests may reach a server.
  func sending() { if hasUnrepeatable { once?.isAtStake = true } }

  /// Drops an option that a server of an earlier release has refused. That server has not run the call.
  ///
  /// - Returns: whether the calls must be made again.
  mutating func fallBack(after error: RPCError, on connection: Int) -> Bool {
    guard mayBeCausedByOptions(error), !isOutdated(error, on: connection) else { return false }
    if load != nil, LoadName(leftIn: error.message) != nil {
      load.take()?.noteUnknownName()
    } else if asksForExpectation, CallOptions(leftIn: error.message).asksForExpectation {
      asksForExpectation = false
    } else if sendsKey, CallOptions(leftIn: error.message).key != nil {
      sendsKey = false
    } else if consistency == .settled {
      (consistency, asksForSignatures) = (.local, true)
    } else {
      return false
    }
    outdatedConnection = connection
    return true
  }

  /// Whether an error refuses options that have since been dropped.
  func isOutdated(_ error: RPCError, on connection: Int) -> Bool {
    mayBeCausedByOptions(error) && outdatedConnection.map { connection <= $0 } == true
  }

  /// Whether the options may have caused an error. Release 0.2.0 knows them, but refuses them for membership changes.
  private func mayBeCausedByOptions(_ error: RPCError) -> Bool {
    error.code == .unknownMethod || kind.changesMembers && FailureCode(error.cause?.code) == .badRequest
  }
}
