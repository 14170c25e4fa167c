import AutobaseClassic
import ByteCoding
import Hypercore
import ToolKit

/// Drives a read stream: writes its nodes, saves the checkpoint, and waits for missing blocks.
struct InputReader {
  private let logs: OpenLogs
  private let base: ClassicAutobase
  private var stream: ReadStream
  private let output: NodeOutput
  private var checkpoint: Checkpoint?
  private let resolves: Bool
  private var warned: Set<Fixed32> = []
  private let clock = ContinuousClock()

  init(
    _ logs: OpenLogs, _ base: ClassicAutobase, _ stream: ReadStream, output: NodeOutput, checkpoint: Checkpoint?,
    resolves: Bool
  ) {
    self.logs = logs
    self.base = base
    self.stream = stream
    self.output = output
    self.checkpoint = checkpoint
    self.resolves = resolves
  }

  /// Why a series of steps ended.
  private enum Pause {
    /// The series reached its limit, and more nodes may be available.
    case full
    case unresolved(InputNode)
    case waiting
    case finished
    case failed(any Error)
  }

  /// Reads to the end. A live stream ends when its pipe ends or a signal asks it to.
  ///
  /// - Parameter timeoutMilliseconds: how long a stream that is not live waits for a missing block.
  mutating func run(isLive: Bool, timeoutMilliseconds: Int64) throws {
    var saved = clock.now
    var deadline: ContinuousClock.Instant?
    while true {
      let (items, pause) = try steps()
      for item in items { try output.write(item) }
      if !items.isEmpty { deadline = nil }
      switch pause {
      case .full:
        guard clock.now - saved > .seconds(1) || Signals.termination != nil else { continue }
      case .unresolved(let node):
        try stream.resolve(answer(node))
        continue
      case .waiting, .finished, .failed: break
      }
      try settle()
      if Signals.termination != nil { return try output.end() }
      saved = clock.now
      switch pause {
      case .full, .unresolved: continue
      case .finished:
        warnOfRest()
        return try output.end()
      case .waiting: if try !news(within: nil) { return try output.end() }
      case .failed(let error):
        guard case ClassicError.unavailable(let key, let seq, _) = error else { throw error }
        let limit = deadline ?? clock.now + .milliseconds(timeoutMilliseconds)
        if deadline == nil, isLive || timeoutMilliseconds >= 1000 {
          Messages.note("waiting for block \(seq) of \(logs.text(key))")
        }
        deadline = limit
        let rest = clock.now.duration(to: limit) / .milliseconds(1)
        if !isLive, rest <= 0 { throw error }
        guard try !news(within: isLive ? nil : Int(rest.rounded(.up))), isLive else { continue }
        guard Signals.termination != nil else { throw error }
        return try output.end()
      }
    }
  }

  /// Adds the logs that an earlier run resolved, and warns about logs that have become shorter since.
  mutating func resume(from checkpoint: ReadCheckpoint) throws {
    for entry in checkpoint.entries {
      let known = base.inputs.first { $0.key == entry.key }
      if known == nil, resolves, let log = try logs.log(entry.key) { try join(log) }
      guard let known, entry.length > known.length else { continue }
      Messages.warning(
        "the log \(logs.text(entry.key)) has only \(counted(known.length, "log entry", "log entries")), but "
          + "the --checkpoint file says that \(counted(entry.length, "was", "were")) already read")
    }
  }

  /// Warns about nodes that were skipped because an earlier one is missing.
  private func warnOfRest() {
    for entry in stream.checkpoint.entries {
      guard let log = base.inputs.first(where: { $0.key == entry.key }) else { continue }
      let length = min(log.length, base.frozenLength(of: entry.key) ?? .max)
      guard entry.length < length else { continue }
      Messages.warning(
        "could read only \(entry.length) of the \(length) log entries of "
          + "\(logs.text(entry.key)), because a missing log entry blocks the rest"
      )
    }
  }

  private func join(_ log: any CausalLog) throws {
    logs.add(log)
    try base.addInput(log)
  }

  /// Reads some nodes in one transaction, and says why it stopped.
  private mutating func steps() throws -> ([NodeOutput.Item], Pause) {
    try logs.read {
      var items: [NodeOutput.Item] = []
      do {
        while items.count < 256 {
          switch try stream.step() {
          case .node(let node): items.append(try output.item(node))
          case .unresolved(let node): return (items, .unresolved(node))
          case .waiting: return (items, .waiting)
          case .finished: return (items, .finished)
          }
        }
      } catch {
        return (items, .failed(error))
      }
      return (items, .full)
    }
  }

  /// Saves the checkpoint only after the output is written, so that no node is lost.
  private mutating func settle() throws {
    try output.flush()
    try checkpoint?.save(stream.checkpoint)
  }

  /// Adds the logs that a node has seen and that are not inputs yet, if they should be resolved and are available.
  ///
  /// - Returns: whether a log was added.
  private mutating func answer(_ node: InputNode) throws -> Bool {
    var isResolved = false
    for entry in node.clock.entries where !base.inputs.contains(where: { $0.key == entry.key }) {
      if resolves, let log = try logs.log(entry.key) {
        try join(log)
        isResolved = true
      } else if warned.insert(entry.key).inserted {
        Messages.warning(
          "log entry \(node.seq + 1) of \(logs.text(node.key)) depends on the log "
            + "\(logs.text(entry.key)), which is not among the inputs")
      }
    }
    return isResolved
  }

  /// Waits for new data and adds new logs of the base; false at the end of the input and after the timeout.
  private func news(within milliseconds: Int?) throws -> Bool {
    while true {
      switch try logs.wait(timeoutMilliseconds: min(milliseconds ?? 60_000, 60_000)) {
      case .end: return false
      case .timeout: if milliseconds != nil { return false }
      case .some:
        for log in try logs.addMembers() { try base.addInput(log) }
        return true
      }
    }
  }
}
