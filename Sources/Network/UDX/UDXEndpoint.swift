public import ByteCoding

/// # UDX
///
/// Ordered byte streams and unordered messages over datagrams: the transport below HyperDHT. An endpoint holds all
/// streams of a node, whatever socket they use. It has no sockets and no clock: datagrams and the time come in, datagrams
/// and one deadline come out.
///
/// ```
/// on input       for each datagram: endpoint.receive(…), and if that returns false, it is for another protocol
/// at a deadline  endpoint.expire(at: now)
/// then           repeat {
///                  while let event = endpoint.nextEvent() { … }         // read, write, end
///                } while endpoint.send(at: now) { … }                   // to the sockets
///                set the alarm to endpoint.nextDeadline
/// ```
///
/// Do the same "then" after the program itself has used streams, once for all calls of one turn, so that their data
/// shares datagrams.
///
/// * **Opening.** No datagram opens a stream. Both sides learn each other's ids and addresses elsewhere, make a stream and
///   connect it. It may receive before that (``UDXStream/admits``).
/// * **Reading.** ``UDXStream/read(_:)`` takes everything that arrived. A program that does not read makes the window of
///   the peer smaller, until it is 0.
/// * **Writing.** ``UDXStream/write(_:)`` takes everything; ask ``UDXStream/unsentByteCount`` when to stop, and
///   continue at ``UDXEvent/outputTaken(_:)``.
/// * **Ending.** A stream closes when both sides have ended it, or when one destroys it.
///
/// Time is in milliseconds and never goes back.
///
/// Source: docs/reference/formats/udx.md.
public final class UDXEndpoint {
  private let agenda: Agenda

  /// Makes an endpoint without streams.
  public init(settings: UDXSettings = UDXSettings()) { agenda = Agenda(settings: settings) }

  deinit { agenda.removeAll() }

  // MARK: Streams

  /// Makes a stream that is not connected. Returns nil when the id is taken.
  ///
  /// - Parameters:
  ///   - id: the number by which this node knows the stream. It is the only secret that protects it, so draw it at
  ///     random.
  ///   - firstSequence: the number of the first packet that is sent.
  ///   - firstRemoteSequence: the number of the first packet that the peer sends.
  public func makeStream(
    id: UInt32, firstSequence: UInt32 = 0, firstRemoteSequence: UInt32 = 0
  ) -> UDXStream? {
    guard agenda.streams[id] == nil else { return nil }
    let stream = UDXStream(
      id: id, firstSequence: firstSequence, firstRemoteSequence: firstRemoteSequence, agenda: agenda)
    agenda.streams[id] = stream
    return stream
  }

  /// Makes a stream that is not connected, with a random id.
  public func makeStream(using generator: inout some RandomNumberGenerator) -> UDXStream {
    while true {
      if let stream = makeStream(id: UInt32.random(in: 0...UInt32.max, using: &generator)) { return stream }
    }
  }

  /// The number of streams that are not closed.
  public var streamCount: Int { agenda.streams.count }

  // MARK: Datagrams

  /// Takes a datagram that arrived.
  ///
  /// - Returns: false when it belongs to no stream: another protocol on the socket may know it.
  public func receive(
    _ datagram: RawSpan, from address: SocketAddress<IPv4Address>, on socket: UDXSocket, at now: UInt64
  ) -> Bool {
    var reader = Reader(datagram)
    guard let header = try? UDXHeader(from: &reader), let stream = agenda.streams[header.streamID] else { return false }
    guard stream.accepts(from: address, on: socket) else { return true }
    datagram.withUnsafeBytes { bytes in
      let payload = UnsafeRawBufferPointer(rebasing: bytes[UDXHeader.byteCount...])
      if let target = stream.relayTarget {
        stream.relay(header, payload, to: target)
      } else {
        stream.receive(header, payload, at: now)
      }
    }
    return true
  }

  /// Takes a datagram that arrived.
  public func receive(
    _ datagram: [UInt8], from address: SocketAddress<IPv4Address>, on socket: UDXSocket, at now: UInt64
  ) -> Bool {
    receive(datagram.span.bytes, from: address, on: socket, at: now)
  }

  /// Hands out the datagrams that have to leave now.
  ///
  /// - Parameter body: sends them, and returns whether the socket took them. When it did not, they stay, and the next call
  ///   begins with them. It must not use the endpoint or its streams.
  /// - Returns: whether it has to be called again because there are new events, or because streams wait for their turn.
  public func send(at now: UInt64, _ body: (UDXDatagrams) -> Bool) -> Bool {
    guard agenda.datagrams.drain(body) else { return false }
    while !agenda.ready.isEmpty {
      for stream in agenda.takeReady() {
        // A stream that had no room gets its next turn after the others.
        if agenda.datagrams.hasRoom { stream.send(at: now) } else { agenda.addReady(stream) }
      }
      guard agenda.datagrams.drain(body) else { return false }
    }
    return agenda.hasEvents
  }

  // MARK: Time and events

  /// When ``expire(at:)`` must be called; nil when no stream waits for anything. Right after ``send(at:_:)``.
  public var nextDeadline: UInt64? { agenda.nextDeadline }

  /// Does everything that is due at `now`.
  public func expire(at now: UInt64) { agenda.expire(at: now) }

  /// Removes and returns the next event; nil when there is none.
  public func nextEvent() -> UDXEvent? { agenda.nextEvent() }
}
