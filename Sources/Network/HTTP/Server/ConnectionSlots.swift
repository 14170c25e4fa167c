import Logging
import NIOCore

/// Shares the ``HTTPServerSettings/connectionCount`` slots among a server's connections. Belongs to the event loop.
///
/// A transfer that finds no slot waits for one, first come first served, because hub clients do not retry all requests.
/// An idle connection loses its slot but stays open, since its client may be sending the next request just then.
final class ConnectionSlots: @unchecked Sendable {
  struct Request {
    let connection: HTTPConnection
    let transfer: HTTPTransfer
    let work: @Sendable (HTTPTransfer) -> Void
    let reads: Bool
    let deadline = NIODeadline.now() + .minutes(10)
  }

  /// Each transfer that may write has a thread, and some megabytes.
  private static let maximumWriterCount = 256

  private let settings: HTTPServerSettings
  private let loop: any EventLoop
  private let logger: Logger
  private var holders: [ObjectIdentifier: HTTPConnection] = [:]
  private var waiting: [Request] = []
  private var writerCount = 0
  private var isWatched = false

  init(_ settings: HTTPServerSettings, on loop: any EventLoop, _ logger: Logger) {
    (self.settings, self.loop, self.logger) = (settings, loop, logger)
  }

  func isHeld(by connection: HTTPConnection) -> Bool { holders[ObjectIdentifier(connection)] != nil }

  /// Gives the connection a free slot, or that of an idle connection. Returns whether it has one.
  func take(for connection: HTTPConnection) -> Bool {
    if isHeld(by: connection) { return true }
    if holders.count >= settings.connectionCount {
      guard let idle = HTTPConnection.longestIdle(of: holders.values) else { return false }
      holders[ObjectIdentifier(idle)] = nil
      idle.setAlarm()
    }
    holders[ObjectIdentifier(connection)] = connection
    return true
  }

  /// Starts a transfer, now or in its turn.
  func submit(_ request: Request) {
    holders[ObjectIdentifier(request.connection)] = nil
    waiting.append(request)
    advance()
    guard waiting.last?.transfer === request.transfer else { return }
    // The last eighth of the surplus is kept for requests that need no slot, such as health checks.
    guard waiting.count <= settings.surplusCount * 7 / 8 else { return refuse(request) }
    request.connection.gate.close()
    if !isWatched {
      logger.notice("HTTP requests are being queued, because too many are in progress")
      watch()
    }
  }

  /// Starts the waiting transfers for which there is room.
  func advance() {
    while let at = waiting.firstIndex(where: { $0.reads || writerCount < Self.maximumWriterCount }),
      take(for: waiting[at].connection)
    {
      start(waiting.remove(at: at))
    }
  }

  func stopWaiting(_ connection: HTTPConnection) { waiting.removeAll { $0.connection === connection } }

  func ended(_ connection: HTTPConnection) {
    if holders.removeValue(forKey: ObjectIdentifier(connection)) == nil { stopWaiting(connection) } else { advance() }
  }

  func refuseWaiting() { for request in exchange(&waiting, with: []) { request.connection.refuse(.busy) } }

  private func start(_ request: Request) {
    let onEnd: @Sendable () -> Void = { [self] in
      writerCount -= 1
      advance()
    }
    do { try request.transfer.start(request.work, onEnd: request.reads ? nil : onEnd) } catch { return refuse(request) }
    if !request.reads { writerCount += 1 }
    request.connection.resumeReading()
  }

  private func refuse(_ request: Request) {
    logger.notice("HTTP connection refused: too many requests are in progress or waiting")
    request.connection.refuse(.busy)
  }

  /// Polls while requests wait, since no event says that a client has given up, or that a new connection stays silent.
  private func watch() {
    isWatched = !waiting.isEmpty
    guard isWatched else { return }
    loop.scheduleTask(in: .milliseconds(500)) { [self] in
      for request in waiting where request.connection.probe.look() == .gone { request.connection.close() }
      while let first = waiting.first, first.deadline < .now() { refuse(waiting.removeFirst()) }
      advance()
      watch()
    }
  }
}
