import Pipelines
import Synchronization

/// Looks up and checks the hosts to which an upstream redirects, and remembers the answers for a minute.
final class HostResolver: Sendable {
  enum Route {
    case addresses([String])
    /// Only the proxy may know the host.
    case proxy
  }

  /// The answer is that of ``Networks/outerAddresses(of:)``, once there is one.
  private typealias Lookup = (start: UInt64, answer: Monitor<[String]??>)

  private static let (lifetime, rememberedCount) = (UInt64(60_000), 256)
  /// How long to wait for a name server behind a proxy, where there is often none.
  private static let proxyPatience: UInt64 = 500

  private let lookups = Mutex([String: Lookup]())

  func route(to address: WebAddress) throws -> Route {
    let (host, now, hasProxy) = (address.host, Retry.now, address.proxyVariable != nil)
    let lookup = try lookups.withLock { lookups in
      if let known = lookups[host], now < known.start + Self.lifetime { return known }
      if lookups.count >= Self.rememberedCount { lookups = [:] }
      let lookup: Lookup = (now, Monitor(nil))
      try WorkerThread.detach {
        let found = Networks.outerAddresses(of: host.hasSuffix(".") ? String(host.dropLast()) : host)
        lookup.answer.change { $0 = .some(found) }
      }
      lookups[host] = lookup
      return lookup
    }
    // A number needs no name server, so a busy machine must not let it pass unchecked.
    let isName = host.split(separator: ".").last.map { $0.first?.isLetter == true && $0 != "localhost" } == true
    let end = lookup.start + (hasProxy && isName ? Self.proxyPatience : Self.lifetime)
    guard let found = lookup.answer.wait(milliseconds: end - min(end, now), until: { $0 != nil }) ?? .some([]) else {
      throw UpstreamFailure.wrong(
        "redirects or links to \(address.origin), which is in a private network; to "
          + "allow this address, pass --upstream-redirect \(address.origin)")
    }
    guard found.isEmpty else { return .addresses(found) }
    if hasProxy { return .proxy }
    lookups.withLock { $0[host] = nil }
    throw UpstreamFailure.unavailable("redirects or links to the host \(host), which cannot be resolved")
  }
}

extension WebAddress {
  /// The environment variable that names the proxy for this address. Its value may have a password.
  var proxyVariable: String? {
    let exceptions = environment("no_proxy", "NO_PROXY")?.lowercased().split { ", ".contains($0) } ?? []
    guard !exceptions.contains(where: { $0 == "*" || ".\(host)".hasSuffix("." + $0.drop { $0 == "." }) }) else {
      return nil
    }
    return ((isSecure ? ["https_proxy", "HTTPS_PROXY"] : ["http_proxy"]) + ["all_proxy", "ALL_PROXY"]).first {
      environment($0) != nil
    }
  }
}
