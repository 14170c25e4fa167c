import ProtomuxRPC
import RegistryCalls

/// The terms under which one run makes its calls.
struct RunTerms {
  private(set) var consistency = Consistency.local
  /// Whether the caller itself asks for the signatures of what a server has answered.
  private(set) var asksForSignatures = false
  private var once: OnceKey?
  private var nextID: WriteID?
  private var hasUnrepeatable = false
  /// The connection up to which the servers were asked for ``Consistency/settled``, which one of them did not know.
  private var outdatedConnection: Int?

  /// For a call that only prepares those of the user.
  init() {}

  init(_ settings: CallSettings, _ kind: CallKind) {
    (consistency, once) = (settings.consistency(of: kind), settings.once)
    asksForSignatures = settings.waitsUntilSigned && !(kind.effect == .reads && consistency == .settled)
  }

  var countsOnce: Bool { once != nil }

  /// Gives a request the next id, with which it can be repeated.
  mutating func identify(_ request: CallRequest, of method: String) -> CallRequest {
    guard let once, request.problem == nil || nextID != nil else { return request }
    var request = request
    request.id = nextID ?? WriteID(key: Array(once.text.utf8), method: method, request: request.body)
    nextID = request.id
    nextID?.number += 1
    hasUnrepeatable = hasUnrepeatable || !request.isRepeatable
    request.isRepeatable = true
    return request
  }

  /// To be called when requests may reach a server.
  func sending() { if hasUnrepeatable { once?.isAtStake = true } }

  /// Goes over to what an earlier release knows, which has done nothing.
  ///
  /// - Returns: whether the calls must be made again.
  mutating func fallBack(after error: RPCError, on connection: Int) -> Bool {
    guard error.code == .unknownMethod, consistency == .settled else { return false }
    (consistency, asksForSignatures, outdatedConnection) = (.local, true, connection)
    return true
  }

  /// Whether a refusal is of the terms that were given up.
  func isOutdated(_ error: RPCError, on connection: Int) -> Bool {
    error.code == .unknownMethod && outdatedConnection.map { connection <= $0 } == true
  }
}
