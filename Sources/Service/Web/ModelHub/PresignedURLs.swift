import ByteCoding
import Corestore
import HTTP
import HubProtocol
import HypercoreCrypto
import RegistryCalls
import RegistryHTTP
import RegistryNode

/// Signs URLs that authorize one upload or download, for clients that send no token with it. A URL becomes invalid when
/// the process ends, or when the token that requested it loses its permission.
struct PresignedURLs {
  /// What a valid URL authorizes, and who has asked for it. The request then acts for that caller, within its limits.
  struct Pass {
    let route: HubRoute
    let caller: Access.Caller?
  }

  private let key = Fixed32.random().bytes
  private let access: Access

  init(_ access: Access) { self.access = access }

  /// The query string that authorizes `route` for the given hours.
  func query(for route: HubRoute, size: UInt64? = nil, hours: UInt64, of caller: Access.Caller?) -> String {
    let (until, size) = ("\(SystemClock.milliseconds() / 1_000 + hours * 3_600)", size.map { "\($0)" })
    return "?" + (size.map { "size=\($0)&" } ?? "") + "until=\(until)&pass=\(signature(route, size, until, caller))"
  }

  /// The pass in a URL, if it is valid for one of the routes that the URL may mean.
  ///
  /// - Parameter hasBegun: whether the request is already in progress, in which case the expiry time is ignored.
  func pass(in target: RequestTarget, for routes: [HubRoute], hasBegun: Bool) -> Pass? {
    guard let until = target["until"], hasBegun || UInt64(until) ?? 0 > SystemClock.milliseconds() / 1_000,
      let given = try? Fixed32(sha256: target["pass"])
    else { return nil }
    for route in routes {
      var callers: [Access.Caller?] = access.permits().allBearers.filter { !route.writes || $0.grant.right != .read }
      if access.isOpen, !route.writes { callers.append(nil) }
      for caller in callers where constantTimeEqual(given, signature(route, target["size"], until, caller)) {
        return Pass(route: route, caller: caller)
      }
    }
    return nil
  }

  private func signature(_ route: HubRoute, _ size: String?, _ until: String, _ caller: Access.Caller?) -> Fixed32 {
    let subject: [String] =
      switch route {
      case .largeFile(let hash): [hash]
      case .model(let name, .file(let revision, let path)): [name, revision, path]
      default: []
      }
    let texts = [caller.map { Hex.encode($0.keyPair.publicKey.bytes) } ?? "", size ?? "", until] + subject
    return Blake2b.hash(Writer.bytes { writer in for text in texts { writer.string(text) } }, key: key)
  }
}

extension RequestTarget {
  subscript(parameter: String) -> String? { parameters.last { $0.name == parameter && !$0.value.isEmpty }?.value }
}
