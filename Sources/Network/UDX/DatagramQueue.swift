internal import ByteCoding

/// Datagrams that wait for a socket, one after another in memory that is used again.
struct DatagramQueue {
  private struct Batch {
    var range: Range<Int>
    let datagramByteCount: Int
    let socket: UDXSocket
    let address: SocketAddress<IPv4Address>
    /// Whether another datagram may follow: all have one size so far, and the batch is not full.
    var isOpen: Bool
  }

  private var bytes = OutputBuffer()
  private var batches: [Batch] = []
  private var firstIndex = 0

  /// Most datagrams in a batch, as segmentation offload allows.
  private static let batchCount = 64
  /// Streams stop filling the queue here, so that what is sent is still in the processor's cache.
  private static let fullByteCount = 64 << 10
  /// The limit for datagrams without stream data. Further ones are dropped.
  private static let maximumByteCount = 256 << 10

  /// Whether streams may add their data.
  var hasRoom: Bool { bytes.count < Self.fullByteCount }
  /// Whether a datagram may be added that can be lost as well.
  var hasRoomForOther: Bool { bytes.count < Self.maximumByteCount }

  /// Adds a datagram. `body` writes the `payloadByteCount` bytes after the header.
  mutating func append(
    _ header: UDXHeader, payloadByteCount: Int = 0, to path: UDXPath, _ body: (UnsafeMutableRawBufferPointer) -> Void
  ) {
    bytes.append(byteCount: UDXHeader.byteCount) { (writer: inout Writer) in header.encode(into: &writer) }
    bytes.append(byteCount: payloadByteCount) { (target: UnsafeMutableRawBufferPointer) in body(target) }
    finish(byteCount: UDXHeader.byteCount + payloadByteCount, path)
  }

  /// Adds a datagram without a payload.
  mutating func append(_ header: UDXHeader, to path: UDXPath) { append(header, to: path) { _ in } }

  private mutating func finish(byteCount: Int, _ path: UDXPath) {
    if let last = batches.indices.last, last >= firstIndex, batches[last].isOpen, batches[last].socket == path.socket,
      batches[last].address == path.address, byteCount <= batches[last].datagramByteCount
    {
      let range = batches[last].range.lowerBound..<bytes.count
      batches[last].range = range
      let size = batches[last].datagramByteCount
      batches[last].isOpen = byteCount == size && range.count + size < 65_000 && range.count < Self.batchCount * size
      return
    }
    batches.append(
      Batch(
        range: bytes.count - byteCount..<bytes.count, datagramByteCount: byteCount, socket: path.socket,
        address: path.address, isOpen: true))
  }

  /// Passes the batches to `body` until it returns false. That batch stays, and those after it.
  ///
  /// - Returns: whether all were taken.
  mutating func drain(_ body: (UDXDatagrams) -> Bool) -> Bool {
    while firstIndex < batches.count {
      let batch = batches[firstIndex]
      let isTaken = bytes.withUnsafeBytes { bytes in
        body(
          UDXDatagrams(
            socket: batch.socket, address: batch.address, datagramByteCount: batch.datagramByteCount,
            bytes: UnsafeRawBufferPointer(rebasing: bytes[batch.range])))
      }
      guard isTaken else { return false }
      firstIndex += 1
    }
    bytes.removeAll()
    batches.removeAll(keepingCapacity: true)
    firstIndex = 0
    return true
  }
}
