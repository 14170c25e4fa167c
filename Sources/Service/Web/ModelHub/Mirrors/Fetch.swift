import Basics
import Corestore
import HubProtocol
import Pipelines
import SystemPackage
import Upstream

/// A download of a file, or of a range, from the upstream into ``Uploads``. Clients read the file as it grows.
final class Fetch: Sendable {
  typealias Destination = (file: FileList.File, commit: Mirrored)

  private struct State {
    /// Nil while the fetch is queued.
    var file: Uploads.File?
    /// Up to where the bytes have arrived.
    var position: UInt64
    var destinations: [Destination] = []
    var wasRead = false
    var isCancelled = false
    /// Why nothing has arrived since a time, and when the next attempt is due.
    var trouble: (failure: UpstreamFailure, since: UInt64, retryTime: UInt64)?
    var result: Result<Void, any Error>?
  }

  /// How many final bytes are withheld until the hash is verified, so that no client completes a corrupt file.
  private static let heldByteCount: UInt64 = 64 << 10
  /// The Python client waits ten seconds for an answer, six times. After half of that, it is told to stay away longer.
  private static let queueMilliseconds = TimeScale.scaled(UInt64(30_000))

  let range: Range<UInt64>
  private let heldPosition: UInt64
  private let startTime = Retry.now
  private let state: Monitor<State>

  init(_ file: FileList.File, of commit: Mirrored) {
    (range, heldPosition) = (0..<file.byteCount, file.byteCount - min(file.byteCount, Self.heldByteCount))
    state = Monitor(State(position: 0, destinations: [(file, commit)]))
  }

  init(unverified range: Range<UInt64>) {
    (self.range, heldPosition, state) = (range, range.upperBound, Monitor(State(position: range.lowerBound)))
  }

  init(whole item: Uploads.Item) {
    (range, heldPosition) = (0..<item.byteCount, 0)
    state = Monitor(State(file: item.file, position: item.byteCount, result: .success(())))
  }

  /// Registers another path or commit that has the same content.
  ///
  /// - Returns: false if the fetch has already ended.
  func add(_ file: FileList.File, of commit: Mirrored) -> Bool {
    state.change { state in
      if !state.destinations.contains(where: { $0.file == file && $0.commit.snapshot.commit == commit.snapshot.commit })
      {
        state.destinations.append((file, commit))
      }
      return state.result == nil
    }
  }

  func cancel() { state.change { $0.isCancelled = true } }

  // MARK: Downloading

  func opened(_ file: Uploads.File) { state.change { $0.file = file } }

  /// - Parameter write: appends to the file of ``opened(_:)``.
  func download(_ file: FileList.File, of snapshot: HubSnapshot, from hub: Upstream, _ write: Curl.Sink) throws {
    var retry = Retry.patient
    retry.isForClients = true
    retry.onPause = { [self] failure, pause in
      try proceed { $0.trouble = (failure, $0.trouble?.since ?? Retry.now, Retry.now + pause) }
    }
    try proceed { _ in }
    try hub.download(range, of: file, in: snapshot, retry) { bytes in
      try write(bytes)
      try proceed { ($0.position, $0.trouble) = ($0.position + UInt64(bytes.count), nil) }
    }
  }

  private func proceed(_ change: (inout State) -> Void) throws {
    try state.change { if $0.isCancelled { throw CancellationError() } else { change(&$0) } }
  }

  /// - Parameter handOver: runs before any reader hears of the end.
  func end(_ result: Result<Void, any Error>, handOver: ([Destination], _ wasRead: Bool) -> Void = { _, _ in }) {
    state.change { state in
      handOver(exchange(&state.destinations, with: []), state.wasRead)
      (state.result, state.trouble) = (result, nil)
    }
  }

  // MARK: Waiting

  func awaitEnd() throws { try state.change(when: { $0.result != nil }) { $0.result }?.get() }

  /// Whether the fetch has got to a position, or gets there within a second.
  func reaches(_ position: UInt64) -> Bool {
    func isThere(_ state: State) -> Bool { state.result != nil || state.file != nil && state.position >= position }
    let isNear = position < state.wait().position + 16 << 20
    return isThere(state.wait(milliseconds: isNear ? TimeScale.scaled(1_000) : 0, until: isThere))
  }

  /// Waits for the next bytes, unless the fetch is queued or under a rate limit.
  ///
  /// - Throws: if the upstream cannot be reached.
  func checkUpstream() throws {
    let before = state.wait().position
    while true {
      let now = state.wait(milliseconds: 2_000) { $0.position > before || $0.result != nil }
      let error: (any Error)? = if case .failure(let error) = now.result { error } else { now.trouble?.failure }
      switch error as? UpstreamFailure {
      case .unavailable?, .misconfigured?: if now.position == before, let error { throw error }
      default: break
      }
      if now.position > before || now.result != nil || now.file == nil || error != nil { return }
    }
  }

  private func readableEnd(_ state: State) -> UInt64 {
    state.result == nil ? min(state.position, heldPosition) : range.upperBound
  }

  /// Waits for the first bytes of a range.
  ///
  /// - Parameter checkClient: throws if the client has gone. Nil once its answer has begun, and can no longer be a 429.
  private func wait(for wanted: Range<UInt64>, _ checkClient: (() throws -> Void)?) throws -> State {
    let start = Retry.now
    var now = state.wait()
    if checkClient != nil, now.file == nil, now.result == nil, start > startTime + Self.queueMilliseconds {
      throw HubError.busy(seconds: min((start - startTime) / 1_000, 600))
    }
    while true {
      try now.result?.get()
      if checkClient != nil, case (.limited, _, let end)? = now.trouble, end > start + Retry.brief.limit,
        readableEnd(now) < wanted.upperBound
      {
        throw UpstreamFailure.limited(seconds: (end - min(end, Retry.now) + 999) / 1_000)
      }
      if readableEnd(now) > wanted.lowerBound { return now }
      // The fetch goes on, to keep what has arrived, but a client should hear of a long outage.
      if let (failure, since, _) = now.trouble,
        Retry.now > max(since + Retry.patient.outage + 1_000, start + Retry.brief.limit)
      {
        throw failure
      }
      if Retry.now >= start + 1_000 { try checkClient?() }
      now = state.wait(milliseconds: 1_000) { [seen = now.trouble?.retryTime] in
        readableEnd($0) > wanted.lowerBound || $0.trouble?.retryTime != seen
      }
    }
  }

  // MARK: Reading

  func read(
    _ wanted: Range<UInt64>, checkClient: (() throws -> Void)? = nil, _ send: (ArraySlice<UInt8>) throws -> Void
  ) throws {
    var (rest, input) = (wanted, FileDescriptor?.none)
    defer { try? input?.close() }
    while !rest.isEmpty {
      let now = try wait(for: rest, rest == wanted ? checkClient : nil)
      guard let file = now.file else {
        throw HubError(
          500, "internal error: cannot find the local copy of a file that is being downloaded from the upstream")
      }
      if !now.wasRead {
        try state.change {
          $0.wasRead = true
          try $0.result?.get()
        }
      }
      input = try input ?? file.open()
      let count = Int(min(min(readableEnd(now), rest.upperBound) - rest.lowerBound, 256 << 10))
      let bytes = try StoreError.telling("read", file.path) {
        try input?.bytes(count, from: rest.lowerBound - range.lowerBound) ?? []
      }
      guard bytes.count == count else { throw HubError(500, "the downloaded file \(file.path) is truncated") }
      try send(bytes[...])
      rest = rest.dropFirst(count)
    }
  }
}

/// Reads for one client: from the fetch of the whole file where that has arrived, and elsewhere from the upstream.
final class FetchReader {
  /// The most that one client's range takes on the disk.
  private static let windowByteCount = 64 << 20

  private let whole: Fetch?
  private let fetchRange: (Range<UInt64>) throws -> Fetch
  private let mayPassThrough: Bool
  private var checkClient: (() throws -> Void)?
  private var part: Fetch?

  init(
    _ whole: Fetch?, mayPassThrough: Bool, checkClient: @escaping () throws -> Void,
    fetchRange: @escaping (Range<UInt64>) throws -> Fetch
  ) {
    (self.whole, self.mayPassThrough, self.checkClient, self.fetchRange) = (
      whole, mayPassThrough, checkClient, fetchRange
    )
  }

  deinit { part?.cancel() }

  func read(_ range: Range<UInt64>, _ send: (ArraySlice<UInt8>) throws -> Void) throws {
    var rest = range
    while !rest.isEmpty {
      let source = try source(of: rest)
      let piece = rest.clamped(to: source.range)
      try source.read(piece, checkClient: checkClient.take(), send)
      rest = piece.upperBound..<rest.upperBound
    }
  }

  private func source(of range: Range<UInt64>) throws -> Fetch {
    if let part, part.range.contains(range.lowerBound) { return part }
    if let whole, !mayPassThrough || whole.reaches(range.lowerBound) { return whole }
    let next = try fetchRange(range.prefix(Self.windowByteCount))
    part = next
    return next
  }
}
