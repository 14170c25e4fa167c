package import Logging
import NIOCore
import NIOHTTP1
import NIOPosix
public import Transport

/// Accepts HTTP connections.
public final class HTTPServer: Sendable {
  /// An address at which a server listens. The endpoints of a server share its limits.
  package struct Endpoint: Sendable {
    package var address: TransportAddress
    /// Nil for HTTP without encryption.
    package let certificate: CertificateFiles?

    package init(_ address: TransportAddress, certificate: CertificateFiles? = nil) {
      (self.address, self.certificate) = (address, certificate)
    }
  }

  /// The address, with the port that the system chose.
  public let address: TransportAddress
  /// With the ports that the system chose. The first has ``address``.
  package let endpoints: [Endpoint]
  private let state: State

  private init(_ state: State, _ endpoints: [Endpoint]) {
    (self.state, self.endpoints, address) = (state, endpoints, endpoints[0].address)
  }

  /// Starts to listen at one or more endpoints. If an endpoint cannot be used, the others are closed again.
  ///
  /// - Parameters:
  ///   - service: answers the requests; retained as long as the server.
  ///   - logger: gets connections refused because of a limit at notice level, and failures of the system to accept any at
  ///     error level, with a `hint`.
  /// - Throws: `listenFailed` when an address cannot be used.
  package static func start(
    on loop: TransportLoop, endpoints: [Endpoint], service: any HTTPService,
    settings: HTTPServerSettings = HTTPServerSettings(), logger: Logger = Logger(label: "http")
  ) async throws(TransportError) -> HTTPServer {
    let state = State(eventLoop: loop.group.next(), service: service, settings: settings, logger: logger)
    var endpoints = endpoints
    for index in endpoints.indices {
      do { endpoints[index].address = try await state.bind(endpoints[index]) } catch {
        await HTTPServer(state, endpoints).drain(timeoutMilliseconds: 0)
        throw .listenFailed(endpoints[index].address, reason: TransportError.text(of: error))
      }
    }
    return HTTPServer(state, endpoints)
  }

  /// Ends the streams and transfers of some requests. On the event loop.
  package func end(where isMeant: (HTTPRequest) -> Bool) {
    for connection in state.connections.values where connection.lastingRequest.map(isMeant) == true {
      connection.close()
    }
  }

  /// Accepts no more connections, answers the requests that have begun to arrive, and closes the connections that are
  /// still open after the timeout.
  public func drain(timeoutMilliseconds: Int64) async {
    let done = state.eventLoop.makePromise(of: Void.self)
    state.eventLoop.execute { [state] in state.drain(timeoutMilliseconds, done) }
    try? await done.futureResult.get()
  }
}

extension HTTPServer {
  /// The state that belongs to the event loop.
  final class State: @unchecked Sendable {
    let eventLoop: any EventLoop
    let service: any HTTPService
    /// The same service, if it is of that kind.
    let transferService: (any HTTPTransferService)?
    let settings: HTTPServerSettings
    private let logger: Logger
    private var sockets: [ListeningSocket] = []
    private(set) var connections: [ObjectIdentifier: HTTPConnection] = [:]
    let threads: TransferThreads
    let slots: ConnectionSlots
    private var bodiesByteCount = 0
    private(set) var isDraining = false
    private var drained: EventLoopPromise<Void>?

    init(eventLoop: any EventLoop, service: any HTTPService, settings: HTTPServerSettings, logger: Logger) {
      self.eventLoop = eventLoop
      (self.service, transferService) = (service, service as? any HTTPTransferService)
      self.settings = settings
      self.logger = logger
      threads = TransferThreads(on: eventLoop)
      slots = ConnectionSlots(settings, on: eventLoop, logger)
    }

    private static let backlog: Int32 = 4_096

    /// Listens at an endpoint, and returns its address with the port in use.
    func bind(_ endpoint: Endpoint) async throws -> TransportAddress {
      let socket = try await ListeningSocket(
        endpoint.address, on: eventLoop, backlog: Self.backlog, allowsHalfClosure: true, logger: logger
      ) { [self] in try accept($0, at: endpoint) }
      try await eventLoop.submit { [self] in sockets.append(socket) }.get()
      return socket.address
    }

    private func accept(_ channel: any Channel, at endpoint: Endpoint) throws {
      guard !isDraining else { return channel.close(promise: nil) }
      if connections.count - settings.surplusCount >= settings.connectionCount {
        guard let idle = HTTPConnection.longestIdle(of: connections.values) else {
          logger.notice(
            "HTTP connection refused: too many open connections", metadata: ["address": "\(endpoint.address)"])
          return channel.close(promise: nil)
        }
        idle.close()
      }
      var limits = NIOHTTPDecoderLimitConfiguration()
      // The decoder does not tell a long target from long fields, so `RequestHead` checks the exact limit.
      limits.maxHeaderFieldSize = 4 * settings.fieldsByteCount
      limits.maxHeaderListSize = 4 * settings.fieldsByteCount
      limits.maxHeaderFieldCount = settings.fieldCount
      // The encoder would give an answer to `HEAD` the end of a chunked body.
      var encoding = HTTPResponseEncoder.Configuration()
      encoding.automaticallySetFramingHeaders = false
      let pipeline = channel.pipeline.syncOperations
      try pipeline.configureHTTPServerPipeline(
        withErrorHandling: false, withEncoderConfiguration: encoding, withDecoderLimitConfiguration: limits)
      let connection = HTTPConnection(self, tls: try endpoint.certificate.map { try TLSHandler($0.identity) })
      try pipeline.addHandler(connection.probe, position: .first)
      if let tls = connection.tls { try pipeline.addHandler(tls, position: .first) }
      try pipeline.addHandler(connection.gate, position: .first)
      connections[ObjectIdentifier(connection)] = connection
      _ = slots.take(for: connection)
      try pipeline.addHandler(connection)
    }

    func ended(_ connection: HTTPConnection) {
      connections[ObjectIdentifier(connection)] = nil
      slots.ended(connection)
      if connections.isEmpty { finishDrain() }
    }

    // MARK: Bodies

    /// Takes room for a part of a body; false when there is none.
    func reserve(_ count: Int) -> Bool {
      guard bodiesByteCount + count <= settings.allBodiesByteCount else { return false }
      bodiesByteCount += count
      return true
    }

    func release(_ count: Int) { bodiesByteCount -= count }

    // MARK: The end

    func drain(_ timeoutMilliseconds: Int64, _ done: EventLoopPromise<Void>) {
      isDraining = true
      for socket in exchange(&sockets, with: []) {
        socket.file?.remove()
        socket.channel.close(promise: nil)
      }
      guard !connections.isEmpty else { return done.succeed() }
      drained = done
      slots.refuseWaiting()
      for connection in connections.values { connection.drain() }
      eventLoop.assumeIsolated().scheduleTask(in: .milliseconds(min(timeoutMilliseconds, 1 << 40))) { [self] in
        for connection in connections.values { connection.close() }
      }
    }

    private func finishDrain() {
      drained?.succeed()
      drained = nil
    }
  }
}
