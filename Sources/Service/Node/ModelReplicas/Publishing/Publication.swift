import ByteCoding
package import Registry

/// Publishes a state of a drive as a version: the version is recorded, a majority fetches its files, and only then does
/// the branch move to it.
///
/// If another publisher moves the branch first, the version is put again on top of the new head. No file is sent twice.
///
/// A state machine without I/O or a clock: the caller does what ``step`` says, and reports what came of it.
package struct Publication {
  package typealias Named = (id: VersionID, version: ModelVersion)
  /// The version that the branch names now.
  package typealias Outcome = (id: VersionID, version: ModelVersion, isNew: Bool)

  package struct Options {
    package var (message, author, branch) = ("", "", ModelOperation.main)
    package var tags: [String] = []
    /// False to publish a version without a parent, which starts a new history.
    package var hasParent = true
    /// For a ``Mirror``, the upstream's branch names for the commit. These branches move to the new version, unless a person has set them.
    /// So do all that pointed to the version it replaces.
    package var upstreamNames: [String]?

    package init() {}
  }

  package enum Step {
    /// Give the signed view to ``Publication/read(_:at:holders:make:)``.
    case read
    /// Have a node store the operation, then call ``Publication/stored()``.
    case put(ModelOperation, VersionID)
    /// Ask the node to hold the version, and give its replies to ``Publication/heard(_:)``.
    case hold(VersionID)
    /// Have the operation carried out and signed, then call ``Publication/moved(hasHeld:)``.
    case move(ModelOperation, VersionID)
    case done(Outcome)
  }

  package enum Failure: Error {
    case fixedTag(String, model: String)
    case mirror(String), noMirror(String)
    case tooLarge(fileCount: Int)
    case noVersion(VersionID, model: String)
    case unreadable(VersionID, model: String, reason: String)
  }

  package let name: String
  package private(set) var step = Step.read
  package let options: Options
  private var plan: (outcome: Outcome, moves: [ModelOperation.Move])?
  private var tried: [Named] = []
  private var drive: Fixed32?
  private var isAlone = false

  /// After this time, the publisher of an unfinished version is taken to have given up.
  static let abandonedMilliseconds: UInt64 = 24 * 3_600_000

  package init(_ name: String, _ options: Options) { (self.name, self.options) = (name, options) }

  /// Whether the version that is under way is a new one.
  package var isNew: Bool { plan?.outcome.isNew == true }

  /// The version that the branch names.
  package func head(in notes: VersionTable) throws -> VersionID? {
    try Self.check(name, isMirror: options.upstreamNames != nil, in: notes)
    let head = try notes.ref(name, options.branch)
    if head?.isTag == true { throw Failure.fixedTag(options.branch, model: name) }
    return head?.id
  }

  /// Throws if a local version would be published to a mirror, or an upstream's version to a local model.
  package static func check(_ name: String, isMirror: Bool, in notes: VersionTable) throws {
    guard try notes.isMirror(name) != isMirror else { return }
    guard isMirror else { throw Failure.mirror(name) }
    if try !notes.refs(of: name).isEmpty { throw Failure.noMirror(name) }
  }

  package static func checkSize(_ byteCount: Int, fileCount: Int) throws {
    if byteCount > RegistryMethod.maximumWriteSize { throw Failure.tooLarge(fileCount: fileCount) }
  }

  // MARK: Events

  /// - Parameters:
  ///   - time: milliseconds since 1970.
  ///   - make: gives the new version for its parent. The drive must have its files when it returns.
  package mutating func read(
    _ notes: VersionTable, at time: @autoclosure () -> UInt64, holders: () throws -> ReplicaHolders,
    make: (Named?) throws -> ModelVersion
  ) throws {
    // The reply to an earlier attempt can have been lost.
    if let done = try tried.first(where: { try notes.standing(name, $0.id)?.isFinished == true }) {
      return step = .done((done.id, done.version, true))
    }
    let head = try head(in: notes)
    let parent = try (options.hasParent ? head ?? notes.ref(name, ModelOperation.main)?.id : nil).map {
      ($0, try notes.requireVersion(name, $0))
    }
    var version = try make(parent)
    drive = version.drive
    if let (id, old) = parent, old.hasSameFiles(as: version),
      version.source == ModelVersion.published || old.drive == version.drive,
      try old.drive == version.drive || notes.standing(name, id).map(holders().isShort) == false
    {
      plan = ((id, old, false), try moves(to: id, from: head, notes))
    } else {
      // For a mirror, `make` sets the message and author, since they depend on the version being replaced.
      if options.upstreamNames == nil { (version.message, version.author) = (options.message, options.author) }
      (version.parent, version.time) = (parent?.0, max(time(), (parent?.1.time ?? 0) + 1))
      let bytes = version.encoded()
      let id = VersionID(of: bytes)
      plan = ((id, version, true), try moves(to: id, from: head, notes))
      try Self.checkSize(
        ModelOperation.putVersion(name: name, version: bytes).encoded().count, fileCount: version.files.count)
      tried.append((id, version))
    }
    restartAfterFailover()
  }

  /// Restarts from `put` or `hold` after a failover or reconnection. The version may be lost with the previous node.
  package mutating func restartAfterFailover() {
    guard let (id, version, isNew) = plan?.outcome else { return }
    step = isNew ? .put(.putVersion(name: name, version: version.encoded()), id) : .hold(id)
  }

  package mutating func stored() { if case .put(_, let id) = step { step = .hold(id) } }

  package mutating func heard(_ reply: HoldReply) {
    guard reply.isEnough, let (outcome, moves) = plan else { return }
    isAlone = reply.isAlone
    step = moves.isEmpty ? .done(outcome) : .move(.moveRefs(name: name, moves), outcome.id)
  }

  /// - Parameter hasHeld: false when another change came first.
  package mutating func moved(hasHeld: Bool) {
    step = if hasHeld, let plan { .done(plan.outcome) } else { .read }
  }

  private func moves(to id: VersionID, from head: VersionID?, _ notes: VersionTable) throws -> [ModelOperation.Move] {
    var moves = head == id ? [] : [ModelOperation.Move(options.branch, from: head, to: id)]
    if let names = options.upstreamNames {
      let followers = try notes.refs(of: name).filter { $0.id == head }.map(\.name)
      for branch in Set(names + followers).subtracting([options.branch] + options.tags).sorted() {
        let present = try notes.ref(name, branch)
        guard present?.isTag != true, present?.id != id else { continue }
        if present != nil, !followers.contains(branch), case let hold = Mirror.hold(of: branch),
          ModelOperation.flaw(ofRef: hold) == nil
        {
          guard try !notes.isHeld(name, branch) else { continue }
          // This move changes nothing, but fails if a person sets the branch meanwhile.
          if try notes.ref(name, hold) == nil { moves.append(ModelOperation.Move(hold, from: nil, to: nil)) }
        }
        moves.append(ModelOperation.Move(branch, from: present?.id, to: id))
      }
    }
    for tag in Set(options.tags).sorted() {
      let present = try notes.ref(name, tag)
      if let present, present.isTag, options.upstreamNames != nil, try notes.fullest(name, present.id) == head {
        continue
      }
      guard present == nil || present?.id == id && present?.isTag == true else {
        throw Failure.fixedTag(tag, model: name)
      }
      if present == nil { moves.append(ModelOperation.Move(tag, isTag: true, from: nil, to: id)) }
    }
    return moves
  }

  /// The operations that delete unfinished versions: earlier attempts from this drive, and abandoned ones of others.
  package func leftovers(in notes: @autoclosure () throws -> VersionTable, at time: UInt64) throws -> [ModelOperation] {
    guard !isAlone, case let notes = try notes() else { return [] }
    return try notes.standings(of: name).filter { !$0.standing.isFinished }.compactMap { id, _ in
      let version = try notes.requireVersion(name, id)
      let isOwn = version.drive == drive && version.source == ModelVersion.published
      return isOwn || version.time + Self.abandonedMilliseconds < time ? .deleteVersion(name: name, id) : nil
    }
  }
}

extension VersionTable {
  package func requireVersion(_ name: String, _ id: VersionID) throws -> ModelVersion {
    do { if let version = try version(name, id) { return version } } catch let error as DecodingError {
      throw Publication.Failure.unreadable(id, model: name, reason: "\(error)")
    }
    throw Publication.Failure.noVersion(id, model: name)
  }
}
