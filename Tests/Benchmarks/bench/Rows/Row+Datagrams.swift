import CompactEncoding
import Glibc
import UDX

extension Row {
  /// Streams over datagrams.
  static let datagrams = [
    Row(
      name: "udx-memory", title: "UDX stream between two endpoints in memory", unit: .gigabytesPerSecond,
      aim: .figure(0.5), limit: "memcpy of the same datagrams"
    ) { workspace in
      let streams = JoinedStreams()
      let source = [UInt8](repeating: 1, count: 1172)
      var target = source
      return Pair(
        ours: { streams.run(for: workspace.budget) },
        limit: {
          var sample = repeated(for: workspace.budget, step: 1024 * 1152) {
            for _ in 0..<1024 {
              target.withUnsafeMutableBytes { target in source.withUnsafeBytes { target.copyMemory(from: $0) } }
            }
            target.withUnsafeBytes { keep($0.baseAddress!) }
          }
          sample.operations /= 1e9
          return sample
        })
    },
    Row(
      name: "udx-processes", title: "UDX stream between two processes", unit: .gigabytesPerSecond,
      limit: "the same stream without sockets", hasPeer: true
    ) { workspace in
      let streams = JoinedStreams()
      return Pair(
        ours: { try SocketStream.receive(for: workspace.budget) }, limit: { streams.run(for: workspace.budget) })
    },
  ]
}

/// A stream between two endpoints that hand their datagrams to each other, many at a time, as sockets do.
final class JoinedStreams {
  private let endpoints = [UDXEndpoint(), UDXEndpoint()]
  private let sender: UDXStream
  private let bytes = [UInt8](repeating: 7, count: 65_536)
  private var receivedCount = 0
  private static let socket = UDXSocket(0)

  private static func address(_ index: Int) -> SocketAddress<IPv4Address> {
    SocketAddress(host: IPv4Address(bits: 0x7f00_0001), port: UInt16(index))
  }

  init() {
    let streams = endpoints.map { $0.makeStream(id: 1)! }
    for (index, stream) in streams.enumerated() {
      stream.connect(to: UDXPath(socket: Self.socket, address: Self.address(1 - index), streamID: 1))
    }
    sender = streams[0]
  }

  /// Counts gigabytes.
  func run(for budget: Double) -> Sample {
    var sample = repeated(for: budget, step: 1 << 20) { transfer(1 << 20) }
    sample.operations /= 1e9
    return sample
  }

  private func transfer(_ byteCount: Int) {
    let end = receivedCount + byteCount
    var unwritten = byteCount
    while receivedCount < end {
      while unwritten > 0, sender.unsentByteCount < 256 << 10 {
        sender.write(bytes)
        unwritten -= bytes.count
      }
      let time = UInt64(now() * 1000)
      for index in 0...1 { turn(index, at: time) }
    }
  }

  private func turn(_ index: Int, at time: UInt64) {
    let (endpoint, peer) = (endpoints[index], endpoints[1 - index])
    endpoint.expire(at: time)
    repeat {
      while let event = endpoint.nextEvent() {
        if case .readable(let stream) = event { stream.read { receivedCount += $0.byteCount } }
      }
    } while endpoint.send(at: time) { datagrams in
      datagrams.forEach { _ = peer.receive($0.bytes, from: Self.address(index), on: Self.socket, at: time) }
      return true
    }
  }
}
