internal import ByteCoding
internal import HyperDHT
internal import HypercoreCrypto
internal import UDX

extension DHTEndpoint {
  /// Connects to the owner of a key, like ``Connector``. On the event loop.
  func open(
    to serverKey: Fixed32, keyPair: KeyPair, settings: TransportSettings, budget: ConnectionBudget,
    makeSession: @escaping Connection.MakeSession,
    onEnd: @escaping @Sendable (Connection?, TransportError) -> Void
  ) {
    connect(to: serverKey, keyPair: keyPair, settings: settings) { [self] result in
      switch result {
      case .failure(let error): onEnd(nil, error)
      case .success(let peer): connection(with: peer, settings, budget, makeSession) { onEnd($0, $1) }.start()
      }
    }
  }

  /// Makes a connection over the stream of a peer. It has to be started before the next event of the stream.
  func connection(
    with peer: PeerConnection, _ settings: TransportSettings, _ budget: ConnectionBudget,
    _ makeSession: @escaping Connection.MakeSession, onEnd: @escaping (Connection, TransportError) -> Void
  ) -> Connection {
    var generator = SystemRandomNumberGenerator()
    let stream = SecureStream(
      role: peer.role, outcome: peer.outcome, header: randomBytes(SecretStream.headerCount, using: &generator),
      maximumFrameCount: settings.maximumFrameByteCount)
    let link = link(to: peer)
    let connection = Connection(
      link: link, on: eventLoop, address: TransportAddress(of: peer), stream: stream, settings: settings,
      budget: budget, makeSession: makeSession, onEnd: onEnd)
    link.connection = connection
    return connection
  }
}

extension TransportAddress {
  /// Where the datagrams of a peer come from.
  init(of peer: PeerConnection) { self = peer.stream.path.map { TransportAddress($0.address) } ?? .dht }
}
