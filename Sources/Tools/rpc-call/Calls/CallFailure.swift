import CompactEncoding
import HypercoreCrypto
import JSON
import ProtomuxRPC
import RegistryCalls
import ToolKit
import TransportToolKit

/// Why a call has failed, with the exit status that follows from it.
struct CallFailure: Error {
  var status: ExitStatus
  var message: String
  var code: String
  var context: String?
  /// The line of an invalid request in a batch.
  var line: Int?
}

extension CallFailure {
  static let notFound = CallFailure(status: .negative, message: "not found", code: "NOT_FOUND")
  static let noRecords = CallFailure(status: .integrity, message: WrittenRecords.missingText, code: "NO_RECORDS")

  static func unreadable(_ error: DecodingError) -> CallFailure {
    CallFailure(status: .integrity, message: "the reply cannot be read: \(error)", code: "BAD_REPLY")
  }

  /// An item of a batch is not a valid request.
  init(_ problem: InputProblem) {
    self.init(status: .usage, message: problem.cause, code: "BAD_REQUEST", line: problem.line)
  }

  /// The error that a server sent, or the reason why there is no answer. The cause tells more than the error around
  /// it.
  init(_ error: RPCError) {
    status = CallFailure.status(of: error)
    message = error.cause?.message ?? error.message
    code = error.cause?.code ?? error.code?.rawValue ?? "ERROR"
    context = error.cause?.context
  }

  private static func status(of error: RPCError) -> ExitStatus {
    switch error.code {
    case .timeoutExceeded, .channelClosed, .channelDestroyed: return .temporary
    case .unknownMethod where CallOptions(leftIn: error.message) != CallOptions(): return .incompatible
    default: break
    }
    guard let cause = error.cause else { return .integrity }
    return FailureCode(cause.code).flatMap { ExitStatus(rawValue: $0.kind.rawValue) }
      ?? (refusals.contains(cause.message) ? .refused : .integrity)
  }

  /// The texts of refusals from nodes that send no code: the caller or the node lacks a right.
  private static let refusals: Set = [
    "Not authorized", "Not writable", "Not a writer", "Cannot remove the last indexer",
  ]

  /// The same failure, with the change that a node calls `changes[i]` named by its key.
  func naming(_ changes: [NamedChange]) -> CallFailure {
    let words = message.split(separator: " ", omittingEmptySubsequences: false)
    guard code != WriteRefusal.Code.refused.rawValue, let place = words.firstIndex(where: { $0.hasPrefix("changes[") }),
      let index = Int(words[place].dropFirst("changes[".count).prefix { $0 != "]" }), changes.indices.contains(index)
    else { return self }
    var named = self
    let word = changes[index].name(within: message) + String(words[place].drop { $0 != "]" }.dropFirst())
    named.message = words.enumerated().map { $0 == place ? word : String($1) }.joined(separator: " ")
    named.line = changes[index].line
    return named
  }

  /// The error with which the tool ends when its only call has failed.
  func toolError(_ settings: CallSettings) -> ToolError {
    var text = "\(settings.method): \(message)"
    if code != "ERROR" { text += " (\(code))" }
    if let context { text += ", \(context)" }
    var hints = code == PendingWrite.unknown ? [PendingWrite.lookFirst] : []
    if code == RPCError.Code.unknownMethod.rawValue, status == .incompatible {
      hints = ["--consistency and --once do not work with JavaScript nodes, or with methods of `rpc-serve --exec`"]
    }
    if FailureCode(code) == .noMajority { hints = [settings.statusHint("which nodes are down")] }
    // A node that is not a member gives no reason. All other refusals with this code name theirs.
    if FailureCode(code) == .notWritable, message == "Not writable" {
      hints = [
        settings.statusHint("how to make the node a writer"),
        "if all members of the cluster are lost, start a new cluster from a backup: "
          + "`registry-admin restore --store NEW --new-cluster BACKUP`",
      ]
    }
    if let hint = permissionHint(settings) { hints = [hint] }
    return ToolError(status, text, hints: hints)
  }

  /// How the caller gets the permission that it lacks; nil for other failures.
  func permissionHint(_ settings: CallSettings) -> String? {
    guard status == .refused, FailureCode(code) == .notAuthorized || message == "Not authorized" else { return nil }
    let (key, right) = (KeyIdentifier.encode(settings.identity.publicKey), Identity.Right(toCall: settings.method))
    if settings.hasKeptIdentity {
      return "this caller's key is \(key); ask the server's operator to give that key "
        + "permission, for example with \(Identity.granting(right))"
    }
    if settings.isOfStore {
      return "rpc-call is using the local store's caller key, which is allowed only to read and "
        + "write records; to change the members, use `registry-admin`"
    }
    return "this caller's key is \(key), but it is temporary: each run uses a new key; " + Identity.hint(for: right)
  }

  var members: [(String, JSON)] {
    var members: [(String, JSON)] = [("error", .string(message)), ("code", .string(code))]
    if let context { members.append(("context", .string(context))) }
    if let line { members.append(("line", .integer(Int64(line)))) }
    return members
  }
}

extension ExitStatus {
  /// Tells the user that an answer may be out of date, and returns the status for that.
  static func ofUnconfirmedRead() -> ExitStatus {
    Messages.warning("the answer comes from the node's own state, since no majority of the indexers has confirmed it")
    return .unconfirmed
  }

  /// The worse of two statuses, which becomes the exit status: the first of 2, 3, 4, 5, 6, 8, 1 that is among them.
  static func worse(_ a: ExitStatus, _ b: ExitStatus) -> ExitStatus {
    [.usage, .temporary, .integrity, .refused, .incompatible, .unconfirmed, .negative].first { $0 == a || $0 == b }
      ?? .success
  }
}
