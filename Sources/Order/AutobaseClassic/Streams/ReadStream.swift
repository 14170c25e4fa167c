import ByteCoding

/// The entries of all inputs, oldest first: an entry never comes before one that it depends on. The order is not
/// determined in any other way.
///
/// This is a state machine without hooks: ``step()`` says what comes next, and the caller reacts. Use ``next()`` for
/// streams that end, and ``ReadSequence`` for tasks that wait.
///
/// The stream stops reading inputs that are removed from the base.
public struct ReadStream {
  private let base: ClassicAutobase
  /// The settings of the stream.
  public let options: Options
  private let limits: [Fixed32: UInt64]
  /// The positions of inputs that are currently not read.
  private var positions: ReadCheckpoint
  private var lanes: [Lane] = []
  /// Entries that were read but not returned yet, in the order in which they were read.
  private var loaded: [Loaded] = []
  private var version: UInt64?
  /// The change count of the base when all lanes were last checked.
  private var news: UInt64?
  /// The lane of the entry that was returned last.
  private var last: Int?
  /// The input whose next entry is returned although it is unresolved.
  private var accepted: Fixed32?
  private var offered: Fixed32?

  private struct Lane {
    let input: InputLog
    let column: Int
    let limit: UInt64
    var position: UInt64
    var cursor: InputCursor
    var isLoaded = false
  }

  private struct Loaded {
    let lane: Int
    let column: Int
    let head: Head
  }

  init(_ base: ClassicAutobase, _ options: Options) {
    self.base = base
    self.options = options
    var limits: [Fixed32: UInt64] = [:]
    if !options.isLive { for member in base.members { limits[member.key] = member.length } }
    self.limits = limits
    positions = options.checkpoint
    // Fixes the positions of tails at the current ends of the inputs.
    openLanes()
  }

  /// The current position, from which another stream can resume.
  public var checkpoint: ReadCheckpoint {
    var copy = positions
    for lane in lanes { copy[lane.input.key] = lane.position }
    return copy
  }

  /// Returns the next step. A `node` step is returned once; the others are repeated until something changes.
  ///
  /// - Throws: ``ClassicError/unavailable(key:seq:length:)`` when an entry is missing and ``Options/waits`` is true,
  ///   ``ClassicError/cycle(keys:)``, and other ``ClassicError``s. The stream can continue when the cause is gone.
  public mutating func step() throws -> Step {
    while true {
      if base.isClosed { return .finished }
      try look()
      guard let place = loaded.indices.first(where: { isOldest($0) }) else {
        if loaded.isEmpty { return options.isLive ? .waiting : .finished }
        throw ClassicError.cycle(keys: loaded.map { lanes[$0.lane].input.key })
      }
      let entry = loaded[place]
      let key = lanes[entry.lane].input.key
      if try loadLinks(of: entry) { continue }
      if options.offersUnresolved && accepted != key && !entry.head.clock.foreign.isEmpty {
        offered = key
        return .unresolved(entry.head.node(base.roster, entry.column))
      }
      loaded.remove(at: place)
      (accepted, offered) = (nil, nil)
      last = entry.lane
      lanes[entry.lane].isLoaded = false
      lanes[entry.lane].position = entry.head.seq + 1
      if entry.head.value == nil && !options.includesAcks { continue }
      return .node(entry.head.node(base.roster, entry.column))
    }
  }

  /// Answers ``Step/unresolved(_:)``.
  ///
  /// - Parameter isResolved: true when the missing input was added, so that the stream looks for the next entry again.
  ///   If false, the entry is returned as it is.
  public mutating func resolve(_ isResolved: Bool) {
    if !isResolved { accepted = offered }
    offered = nil
  }

  /// Returns the next entry. Returns nil at the end, and in a live stream when there is currently none. Entries that
  /// depend on unknown logs are returned as they are.
  ///
  /// - Throws: the errors of ``step()``.
  public mutating func next() throws -> InputNode? {
    while true {
      switch try step() {
      case .node(let node): return node
      case .unresolved: resolve(false)
      case .waiting, .finished: return nil
      }
    }
  }

  // MARK: Reading

  /// Reads the next entry of every input that has one.
  private mutating func look() throws {
    if version != base.memberVersion { openLanes() }
    let count = base.changes.count
    // The entry that was returned last is replaced by the next one of its input. The other inputs are at their ends or
    // lack an entry: check them again only after a change, or when no other entry is left.
    let looksAtAll = news != count || loaded.isEmpty || !options.waits
    if looksAtAll {
      for lane in lanes.indices where !lanes[lane].isLoaded { try load(lane) }
    } else if let last {
      try load(last)
    }
    (news, last) = (count, nil)
  }

  /// Opens the current inputs. Entries that were read ahead are read again, since the columns of their rows have
  /// changed.
  private mutating func openLanes() {
    positions = checkpoint
    loaded = []
    lanes = []
    version = base.memberVersion
    (news, last) = (nil, nil)
    let followsMembers = options.isLive || options.offersUnresolved || options.followsMembers
    for member in base.members {
      guard let column = base.roster.index(of: member.key), limits[member.key] != nil || followsMembers else {
        continue
      }
      lanes.append(
        Lane(
          input: member, column: column, limit: limits[member.key] ?? .max,
          position: positions[member.key] ?? (options.isTail ? member.length : 0),
          cursor: InputCursor(
            member, column: column, roster: base.roster, direction: .forward, derived: base.derived)))
    }
  }

  private mutating func load(_ index: Int) throws {
    try lanes[index].cursor.checkEpoch()
    guard lanes[index].position < min(lanes[index].limit, lanes[index].input.length) else { return }
    do {
      let head = try lanes[index].cursor.head(at: lanes[index].position)
      loaded.append(Loaded(lane: index, column: lanes[index].column, head: head))
      lanes[index].isLoaded = true
    } catch ClassicError.unavailable where !options.waits {}
  }

  /// Reads entries that this one depends on and that arrived after their input was last checked. Returns whether there
  /// were any.
  private mutating func loadLinks(of entry: Loaded) throws -> Bool {
    let count = loaded.count
    for lane in lanes.indices where !lanes[lane].isLoaded {
      if entry.head.clock.row[lanes[lane].column] > lanes[lane].position { try load(lane) }
    }
    return loaded.count > count
  }

  /// Whether an entry depends on none of the others that were read.
  private func isOldest(_ place: Int) -> Bool {
    let clock = loaded[place].head.clock.row
    for other in loaded.indices where other != place && clock[loaded[other].column] > loaded[other].head.seq {
      return false
    }
    return true
  }
}
