import Basics
public import ByteCoding
internal import Glibc
internal import NIOCore
internal import NIOPosix

/// A UDP socket for a protocol state machine, and the timer for its next deadline.
///
/// The state machine belongs to the thread of the loop:
///
/// ```swift
/// let socket = try DatagramSocket(on: loop, address: address)
/// await socket.start {
///   let machine = …
///   return .init(receive: { bytes, sender in machine.receive(…) }, advance: { … socket.send(…) …; return deadline })
/// }
/// ```
///
/// Datagrams that have arrived together are all received before `advance` is called once. After the program has used the
/// state machine by itself, it calls ``setNeedsAdvance()``. Sockets are for IPv4, as the DHT is.
public final class DatagramSocket: @unchecked Sendable {
  /// Where a datagram comes from, or goes to.
  public typealias Address = ByteCoding.SocketAddress<IPv4Address>

  /// What a state machine does on the thread of the loop.
  public struct Actions {
    let receive: (_ datagram: RawSpan, _ sender: Address) -> Void
    let advance: () -> UInt64?

    /// - Parameters:
    ///   - receive: takes a datagram.
    ///   - advance: does what is due, and sends. Called at the start, after datagrams have arrived, and at the deadline that
    ///     it returned the last time. Returns the next one, on the clock ``DatagramSocket/now``; nil for none.
    public init(receive: @escaping (_ datagram: RawSpan, _ sender: Address) -> Void, advance: @escaping () -> UInt64?) {
      self.receive = receive
      self.advance = advance
    }
  }

  /// The address that the socket is bound to, with the port that the system chose.
  public let address: Address
  let descriptor: Int32
  private let group: any EventLoopGroup
  // These two belong to the event loop.
  private var channel: (any Channel)?
  private weak var driver: DatagramDriver?
  /// Whether the loop closes the descriptor.
  private var isStarted = false

  /// Binds a socket; port 0 lets the system choose one.
  public init(on loop: TransportLoop, address: Address) throws(TransportError) {
    group = loop.group
    descriptor = socket(AF_INET, Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue), 0)
    guard descriptor >= 0 else { throw .listenFailed(.init(address), reason: OpenFiles.reason(errno)) }
    var bound = sockaddr_in(address)
    let isBound = bound.becomeOwnAddress(of: descriptor, after: bind)
    self.address = Address(bound)
    widenBuffers()
    guard isBound else {
      throw .listenFailed(.init(address), reason: OpenFiles.reason(errno))
    }
  }

  deinit { if !isStarted { Glibc.close(descriptor) } }

  /// Begins to receive. From here on the socket belongs to the loop.
  ///
  /// - Parameter make: makes the state machine, on the thread of the loop.
  public func start(_ make: @escaping @Sendable () -> Actions) async throws(TransportError) {
    do { try await begin(make).get() } catch { throw TransportError(error) }
  }

  /// The same without waiting. The socket can send at once.
  func begin(_ make: @escaping @Sendable () -> Actions) -> EventLoopFuture<Void> {
    isStarted = true
    // The system hands over datagrams of one sender together when it can.
    let isJoining = System.supportsUDPReceiveOffload
    let (count, byteLimit) = isJoining ? (4, 1 << 16) : (16, DatagramDriver.byteLimit)
    var bootstrap = DatagramBootstrap(group: group)
      .channelOption(.datagramVectorReadMessageCount, value: count)
      .channelOption(.recvAllocator, value: FixedSizeRecvByteBufferAllocator(capacity: count * byteLimit))
    if isJoining {
      bootstrap = bootstrap.channelOption(.datagramReceiveOffload, value: true)
        .channelOption(.datagramReceiveSegmentSize, value: true)
    }
    return
      bootstrap
      .channelInitializer { [self] channel in
        channel.eventLoop.makeCompletedFuture {
          let driver = DatagramDriver(make())
          (self.channel, self.driver) = (channel, driver)
          try channel.pipeline.syncOperations.addHandler(driver)
        }
      }
      .withBoundSocket(descriptor).map { _ in }
  }

  /// Lets `advance` be called soon, once for everything that happens until then. On the thread of the loop.
  public func setNeedsAdvance() { driver?.setNeedsAdvance() }

  /// Sends a datagram at once, on the thread of the loop.
  ///
  /// The system is called directly: for the channel, a network that is down for a moment would be the end of the socket.
  ///
  /// - Returns: whether the system took it. Otherwise it is lost, like any that gets lost on its way.
  @discardableResult
  public func send(_ datagram: UnsafeRawBufferPointer, to address: Address) -> Bool {
    var address = sockaddr_in(address)
    return withUnsafePointer(to: &address) { pointer in
      pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { raw in
        let size = socklen_t(MemoryLayout<sockaddr_in>.size)
        return sendto(descriptor, datagram.baseAddress, datagram.count, Int32(MSG_NOSIGNAL), raw, size) >= 0
      }
    }
  }

  /// Sets after how many routers the next datagrams are dropped; nil for the system's default.
  func setTimeToLive(_ hops: Int32?) {
    var value = hops ?? -1
    setsockopt(descriptor, Int32(IPPROTO_IP), IP_TTL, &value, socklen_t(MemoryLayout<Int32>.size))
  }

  /// Closes the socket after ``start(_:)``, and forgets the state machine.
  public func close() async { try? await end().get() }

  /// The same without waiting.
  func end() -> EventLoopFuture<Void> {
    let eventLoop = group.any()
    return eventLoop.flatSubmit { [self] in channel?.close() ?? eventLoop.makeSucceededVoidFuture() }
  }

  /// Milliseconds on a clock that never goes back, and continues while the machine sleeps.
  public static var now: UInt64 { SystemClock.boot.milliseconds }
}

extension DatagramSocket.Address {
  init(_ address: sockaddr_in) {
    self.init(
      host: IPv4Address(bits: UInt32(bigEndian: address.sin_addr.s_addr)), port: UInt16(bigEndian: address.sin_port))
  }
}

extension sockaddr_in {
  init(_ address: DatagramSocket.Address) {
    self.init()
    sin_family = sa_family_t(AF_INET)
    sin_port = address.port.bigEndian
    sin_addr.s_addr = address.host.bits.bigEndian
  }

  /// Binds or connects a socket to this address, and replaces it by the one that the socket then has.
  mutating func becomeOwnAddress(
    of descriptor: Int32, after call: (Int32, UnsafePointer<sockaddr>?, socklen_t) -> Int32
  ) -> Bool {
    withUnsafeMutablePointer(to: &self) { pointer in
      pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { raw in
        var size = socklen_t(MemoryLayout<sockaddr_in>.size)
        return call(descriptor, raw, size) == 0 && getsockname(descriptor, raw, &size) == 0
      }
    }
  }
}

extension TransportAddress {
  init(_ address: DatagramSocket.Address) {
    self = .tcp(host: "\(address.host)", port: Int(address.port))
  }
}
