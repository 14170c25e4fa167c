public import ByteCoding
internal import Glibc

extension DatagramSocket {
  /// What the kernel may keep for the socket, as far as the system allows. By default that is not even a hundred
  /// datagrams.
  private static let bufferByteCount: Int32 = 4 << 20

  func widenBuffers() {
    var count = Self.bufferByteCount
    for option in [SO_RCVBUF, SO_SNDBUF] {
      setsockopt(descriptor, SOL_SOCKET, option, &count, socklen_t(MemoryLayout<Int32>.size))
    }
  }

  /// Sends datagrams that lie one after another in memory, on the thread of the loop: at most 64, and less than 64 KiB.
  ///
  /// - Parameter size: the size of each datagram but the last, which may be shorter.
  /// - Returns: false when the socket has no room for them. What the network refuses is lost, like any datagram that gets
  ///   lost on its way.
  public func send(_ datagrams: UnsafeRawBufferPointer, ofSize size: Int, to address: Address) -> Bool {
    if datagrams.count > size {
      switch sendSegments(datagrams, size, address) {
      case .taken: return true
      case .full: return false
      case .refused: break
      }
    }
    for start in stride(from: 0, to: datagrams.count, by: size) {
      let datagram = UnsafeRawBufferPointer(rebasing: datagrams[start..<min(start + size, datagrams.count)])
      if !send(datagram, to: address), Self.isFull { return start > 0 }
    }
    return true
  }

  private static var isFull: Bool { [EAGAIN, ENOBUFS].contains(errno) }

  private enum Outcome { case taken, full, refused }

  /// The ancillary data that makes the system cut a long datagram into those of one size.
  private struct SegmentSize {
    /// A C header: its length with the data, the protocol, and the option `UDP_SEGMENT`.
    let length = 18
    let level = Int32(IPPROTO_UDP)
    let type: Int32 = 103
    let size: UInt16
    let padding: (UInt16, UInt32) = (0, 0)
  }

  /// Sends all datagrams with one call of the system, which costs little more than one datagram.
  private func sendSegments(_ datagrams: UnsafeRawBufferPointer, _ size: Int, _ address: Address) -> Outcome {
    send(datagrams, to: address, with: SegmentSize(size: UInt16(size)))
  }

  /// The ancillary data `IP_PKTINFO`, which names the sender's address.
  private struct Source {
    let length = 28
    let level = Int32(IPPROTO_IP)
    let type = IP_PKTINFO
    let interface: Int32 = 0
    let host: UInt32
    let padding: (UInt32, UInt32) = (0, 0)
  }

  /// Sends a datagram from one of the addresses of a socket that is bound to all. The system would choose by the route.
  package func send(_ datagram: UnsafeRawBufferPointer, to address: Address, from host: IPv4Address) {
    _ = send(datagram, to: address, with: Source(host: host.bits.bigEndian))
  }

  private func send<Control: BitwiseCopyable>(
    _ datagrams: UnsafeRawBufferPointer, to address: Address, with control: Control
  ) -> Outcome {
    var (address, control) = (sockaddr_in(address), control)
    var part = iovec(iov_base: UnsafeMutableRawPointer(mutating: datagrams.baseAddress), iov_len: datagrams.count)
    let result = withUnsafeMutablePointer(to: &address) { address in
      withUnsafeMutablePointer(to: &control) { control in
        withUnsafeMutablePointer(to: &part) { part in
          var message = msghdr()
          message.msg_name = UnsafeMutableRawPointer(address)
          message.msg_namelen = socklen_t(MemoryLayout<sockaddr_in>.size)
          message.msg_iov = part
          message.msg_iovlen = 1
          message.msg_control = UnsafeMutableRawPointer(control)
          message.msg_controllen = MemoryLayout<Control>.size
          return sendmsg(descriptor, &message, Int32(MSG_NOSIGNAL))
        }
      }
    }
    if result >= 0 { return .taken }
    return Self.isFull ? .full : .refused
  }
}
