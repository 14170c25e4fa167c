import ByteCoding
import Corestore
import Glibc
import HypercoreCrypto
import Protomux
import Replication
import ReplicationToolKit
import ToolKit
import Transport

/// Replicates over standard input and output, with a secure stream, a muxer and the replication in one `poll` loop.
final class StdioReplication: MuxCarrier {
  var mux = Protomux()
  private let job: ReplicationJob
  private let admission: PeerAdmission
  private let link: StdioLink
  private let watcher: StoreWatcher
  private let termination: Int32
  private var secure: SecureStream
  private var stream: ReplicationStream?
  /// Prints the peer's key.
  private let announce: (Fixed32) -> Void

  private var pending: [UInt8] = []
  private var pendingStart = 0
  private var wantsOutputTaken = false
  private var nextLook: UInt64 = 0
  private static let lookMilliseconds: UInt64 = 10
  private var isEnded = false
  private var lastRead: UInt64
  private var lastWrite: UInt64
  private let startTime: UInt64
  private let settings = TransportSettings()
  private let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: 256 << 10, alignment: 16)

  init(
    job: ReplicationJob, keyPair: KeyPair, role: StreamRole, admission: PeerAdmission, storeDirectory: String,
    termination: Int32, announce: @escaping (Fixed32) -> Void
  ) throws {
    self.job = job
    self.admission = admission
    self.termination = termination
    self.announce = announce
    link = try StdioLink()
    watcher = StoreWatcher(directory: storeDirectory)
    var generator = SystemRandomNumberGenerator()
    secure = SecureStream(role: role, keyPair: keyPair, using: &generator)
    startTime = TransportLoop.now
    lastRead = startTime
    lastWrite = startTime
    mux.cork()
  }

  deinit { buffer.deallocate() }

  // MARK: MuxCarrier

  func setNeedsFlush() {}

  var isWritable: Bool {
    let isWritable = pending.count - pendingStart + mux.queuedByteCount < settings.writeHighWatermarkByteCount
    if !isWritable { wantsOutputTaken = true }
    return isWritable
  }

  // MARK: Running

  /// Runs until the job has ended, the peer has closed the connection, or a termination signal arrives.
  func run() throws {
    defer { link.restore() }
    do {
      try loop()
      try finish()
    } catch {
      job.disconnected("\(error)", at: TransportLoop.now)
      end()
      if let error = error as? SecureStreamError {
        throw ToolError(.integrity, "the other side does not speak the replication protocol: \(error)")
      }
      throw error
    }
    end()
  }

  private func end() {
    stream?.closed()
    stream = nil
    job.close()
  }

  private func loop() throws {
    while job.end == nil, !isEnded {
      try flush()
      // Commits come in bursts, and most are from this process, so check for them only at intervals.
      let isLooking = TransportLoop.now >= nextLook
      let isReading = stream?.isOverloaded != true && !mux.isCongested
      var items = [
        pollfd(fd: isReading ? StdioLink.input : -1, events: Int16(POLLIN), revents: 0),
        pollfd(fd: pending.isEmpty ? -1 : StdioLink.output, events: Int16(POLLOUT), revents: 0),
        pollfd(fd: termination, events: Int16(POLLIN), revents: 0),
        pollfd(fd: isLooking ? watcher.fileDescriptor : -1, events: Int16(POLLIN), revents: 0),
      ]
      poll(&items, 4, Int32(timeToWait))
      let now = TransportLoop.now
      if items[2].revents != 0 { return }
      if items[0].revents != 0 { try read(now) }
      if items[1].revents != 0 { try write() }
      if items[3].revents != 0 || isLooking && items[0].revents == 0 && watcher.filesChanged() {
        nextLook = now + Self.lookMilliseconds
        watcher.drain()
        job.storeChanged(at: now)
      }
      if wantsOutputTaken, isWritable {
        wantsOutputTaken = false
        stream?.outputTaken()
        job.look(at: now)
      }
      if let key = stream?.remotePublicKey, !admission.review([key], at: now).isEmpty {
        throw admission.refusal(of: key)
      }
      try keepTime(now)
    }
  }

  private var timeToWait: UInt64 {
    let now = TransportLoop.now
    var deadline = min(lastWrite + settings.keepAliveMilliseconds, lastRead + settings.idleTimeoutMilliseconds)
    if stream == nil { deadline = min(deadline, startTime + settings.handshakeTimeoutMilliseconds) }
    for other in [job.nextDeadline, job.replicator.nextDeadline] { deadline = min(deadline, other ?? .max) }
    if now < nextLook { deadline = min(deadline, nextLook) }
    return min(deadline - min(now, deadline), UInt64(StoreWatcher.pollMilliseconds))
  }

  private func keepTime(_ now: UInt64) throws {
    if let deadline = job.replicator.nextDeadline, deadline <= now { job.replicator.expire(at: now) }
    job.expire(at: now)
    if stream == nil, now >= startTime + settings.handshakeTimeoutMilliseconds {
      throw ToolError(
        .temporary,
        "timed out: the other side of --stdio did not complete the handshake "
          + "within \(settings.handshakeTimeoutMilliseconds) ms",
        hint: "check that exactly one of the two sides passes --initiator")
    }
    if now >= lastRead + settings.idleTimeoutMilliseconds {
      throw ToolError(
        .temporary, "timed out: the other side has sent nothing for \(settings.idleTimeoutMilliseconds) ms")
    }
    if stream != nil, now >= lastWrite + settings.keepAliveMilliseconds {
      lastWrite = now
      try secure.send([])
    }
  }

  // MARK: Input

  private func read(_ now: UInt64) throws {
    let count: Int
    switch try link.read(into: buffer) {
    case .nothing: return
    case .end: return inputEnded(now)
    case .bytes(let read): count = read
    }
    lastRead = now
    secure.receive(UnsafeRawBufferPointer(rebasing: buffer[..<count]).bytes)
    while let message = try secure.next() {
      try open(now)
      guard !message.isEmpty else { continue }
      try mux.receive(message)
      while let event = mux.nextEvent() { try handle(event, now) }
    }
    try open(now)
    job.replicator.flush()
    job.readCompleted(at: now)
  }

  /// Starts the replication once the peer has proved its key.
  private func open(_ now: UInt64) throws {
    guard stream == nil, secure.isOpen, let outcome = secure.outcome else { return }
    guard admission.admits(outcome.remotePublicKey) else { throw admission.refusal(of: outcome.remotePublicKey) }
    announce(outcome.remotePublicKey)
    stream = job.replicator.attach(
      self, role: secure.role, handshakeHash: outcome.handshakeHash, remotePublicKey: outcome.remotePublicKey, now: now)
    job.connected(at: now)
  }

  private func handle(_ event: MuxEvent, _ now: UInt64) throws {
    guard case .offered(let key) = event else {
      try stream?.handle(event, now: now)
      return
    }
    if try stream?.answer(key, now: now) != true { mux.reject(key) }
  }

  // MARK: Output

  private func flush() throws {
    mux.uncork(unwrapsSingle: true)
    try mux.drainFrames { frame throws(SecureStreamError) in try secure.send(frame) }
    mux.cork()
    guard secure.hasOutput else { return }
    if pending.isEmpty {
      let written: Int? = try secure.writeOutput { bytes throws(ToolError) in
        let count = try link.write(bytes)
        if let count, count < bytes.count { pending.append(contentsOf: bytes[count...]) }
        return count
      }
      if written == nil { outputEnded() }
    } else {
      secure.writeOutput { pending.append(contentsOf: $0) }
      if pending.count - pendingStart > settings.maximumOutputByteCount {
        throw ToolError(
          .temporary,
          "the other side is not keeping up: more than "
            + "\(settings.maximumOutputByteCount) bytes are waiting for it to read them")
      }
    }
    lastWrite = TransportLoop.now
  }

  private func write() throws {
    let written = try pending.withUnsafeBytes { bytes throws(ToolError) in
      try link.write(UnsafeRawBufferPointer(rebasing: bytes[pendingStart...]))
    }
    guard let written else { return outputEnded() }
    pendingStart += written
    if pendingStart == pending.count {
      pending.removeAll(keepingCapacity: true)
      pendingStart = 0
    } else if pendingStart > 1 << 20 {
      pending.removeSubrange(..<pendingStart)
      pendingStart = 0
    }
  }

  private func outputEnded() {
    pending = []
    pendingStart = 0
    inputEnded(TransportLoop.now)
  }

  /// The peer has closed the connection. Its last messages still count.
  private func inputEnded(_ now: UInt64) {
    isEnded = true
    job.replicator.flush()
    job.noteLengths()
    stream?.closed()
    stream = nil
    job.disconnected("the other side closed the connection", at: now)
  }

  /// Writes the remaining output and closes it, then waits a moment for the peer to close its side.
  private func finish() throws {
    guard !isEnded else { return }
    stream?.close()
    try flush()
    let deadline = TransportLoop.now + 1_000
    while true {
      if pending.isEmpty { link.closeOutput() }
      let now = TransportLoop.now
      guard !isEnded, now < deadline else { return }
      var items = [
        pollfd(fd: StdioLink.input, events: Int16(POLLIN), revents: 0),
        pollfd(fd: pending.isEmpty ? -1 : StdioLink.output, events: Int16(POLLOUT), revents: 0),
      ]
      poll(&items, 2, Int32(deadline - now))
      if items[1].revents != 0 { try write() }
      if items[0].revents != 0, case .end = try link.read(into: buffer) { isEnded = true }
    }
  }
}
