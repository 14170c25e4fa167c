internal import Dispatch
internal import Glibc
internal import NIOCore
internal import NIOPosix
internal import Synchronization

/// Resolves the host of one dial, on a thread of its own. NIO's resolver has one queue, in which a name that gets no
/// answer, such as that of a stopped container, delays the dials to all other peers beyond their time limit.
final class HostLookup: Resolver, Sendable {
  private let addresses: EventLoopFuture<[SocketAddress]>
  private let pending = Mutex<EventLoopPromise<[SocketAddress]>?>(nil)

  init(_ host: String, port: Int, on eventLoop: any EventLoop) {
    let promise = eventLoop.makePromise(of: [SocketAddress].self)
    addresses = promise.futureResult
    if let literal = try? Self.resolve(host, port, flags: AI_NUMERICHOST) {
      promise.succeed(literal)
      return
    }
    pending.withLock { $0 = promise }
    // A loop that shuts down fails its scheduled tasks, and must get no result after that.
    let limit = eventLoop.scheduleTask(in: .minutes(10)) {}
    limit.futureResult.whenComplete { [self] _ in pending.withLock { $0.take() }?.fail(HostName.Unknown()) }
    addresses.whenComplete { _ in limit.cancel() }
    DispatchQueue(label: "lookup").async { [self] in
      let result = Result { try Self.resolve(host, port, flags: 0) }
      pending.withLock { $0.take()?.completeWith(result) }
    }
  }

  func initiateAQuery(host: String, port: Int) -> EventLoopFuture<[SocketAddress]> {
    addresses.map { $0.filter { $0.protocol == .inet } }
  }

  func initiateAAAAQuery(host: String, port: Int) -> EventLoopFuture<[SocketAddress]> {
    addresses.map { $0.filter { $0.protocol == .inet6 } }
  }

  func cancelQueries() {}

  private static func resolve(_ host: String, _ port: Int, flags: Int32) throws -> [SocketAddress] {
    var (hints, list) = (addrinfo(), UnsafeMutablePointer<addrinfo>?.none)
    (hints.ai_socktype, hints.ai_flags) = (Int32(SOCK_STREAM.rawValue), flags)
    guard getaddrinfo(host, "\(port)", &hints, &list) == 0, let list else { throw HostName.Unknown() }
    defer { freeaddrinfo(list) }
    return sequence(first: list) { $0.pointee.ai_next }.compactMap { item -> SocketAddress? in
      guard let address = UnsafeRawPointer(item.pointee.ai_addr) else { return nil }
      switch item.pointee.ai_family {
      case AF_INET: return SocketAddress(address.load(as: sockaddr_in.self), host: host)
      case AF_INET6: return SocketAddress(address.load(as: sockaddr_in6.self), host: host)
      default: return nil
      }
    }
  }
}
