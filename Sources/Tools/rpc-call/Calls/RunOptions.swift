import ByteCoding
import HypercoreCrypto
import ProtomuxRPC
import RegistryCalls

/// The call options of one run, and their fallback for JavaScript servers and the methods of `rpc-serve --exec`.
struct RunOptions {
  private(set) var consistency = Consistency.local
  /// Whether the caller itself asks for the signatures of what a server has answered.
  private(set) var asksForSignatures = false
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

  /// Drops an option that a server does not know. That server has not run the call.
  ///
  /// - Returns: whether the calls must be made again.
  mutating func fallBack(after error: RPCError, on connection: Int) -> Bool {
    guard error.code == .unknownMethod, !isOutdated(error, on: connection) else { return false }
    if load != nil, LoadName(leftIn: error.message) != nil {
      load.take()?.noteUnknownName()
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
    error.code == .unknownMethod && outdatedConnection.map { connection <= $0 } == true
  }
}
