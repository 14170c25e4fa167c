import Autobase
import CompactEncoding
import Registry
import RegistryNode

/// Knows all versions that were put, and checks what is promised of them (docs/internals/simulation.md).
final class VersionChecker {
  final class Version {
    let id: VersionID
    let state: DriveState
    /// The index of the node in whose store it was made.
    fileprivate let origin: Int
    /// When its publisher began, and the disks that had it when it heard of a majority or was acknowledged.
    fileprivate var safety: (startTime: UInt64, holders: [Int])?
    fileprivate var isAcknowledged = false
    /// Whether a node was asked to delete it.
    fileprivate var mayBeDeleted = false

    fileprivate init(_ id: VersionID, _ state: DriveState, origin: Int) {
      (self.id, self.state, self.origin) = (id, state, origin)
    }
  }

  private unowned let world: World
  private var versions: [Version] = []
  /// When a disk was last wiped or rewound, by the index of its node.
  private var replacedTimes: [Int: UInt64] = [:]
  /// The drives of which a block has decayed, by the index of the node.
  private var rottenDrives: [Int: Set<Fixed32>] = [:]
  /// How many acknowledged versions the faults have destroyed, as of the last ``flaw()``.
  private(set) var excusedCount = 0

  init(_ world: World) { self.world = world }

  var acknowledged: [Version] { versions.filter(\.isAcknowledged) }

  private subscript(id: VersionID) -> Version? { versions.last { $0.id == id } }

  // MARK: What happens

  func add(_ id: VersionID, _ state: DriveState, at node: SimulatedNode) {
    versions.append(Version(id, state, origin: node.index))
  }
  func deleting(_ id: VersionID) { self[id]?.mayBeDeleted = true }
  func replacedDisk(of node: SimulatedNode) { replacedTimes[node.index] = world.scheduler.now }
  func rotted(_ node: SimulatedNode, drive: Fixed32) { rottenDrives[node.index, default: []].insert(drive) }

  /// A node has told the publisher that a majority has copies.
  func secured(_ id: VersionID, at startTime: UInt64, on holders: [SimulatedNode], indexerCount: Int) throws {
    self[id]?.safety = (startTime, [])
    try checkMajority(id, holders, indexerCount, "is said to have enough copies")
  }

  func acknowledge(_ id: VersionID, on holders: [SimulatedNode], indexerCount: Int) throws {
    self[id]?.isAcknowledged = true
    try checkMajority(id, holders, indexerCount, "is acknowledged")
  }

  /// Throws unless a majority of disks has the version, or has lost it through a fault.
  private func checkMajority(_ id: VersionID, _ holders: [SimulatedNode], _ indexerCount: Int, _ what: String) throws {
    guard let version = self[id] else { return }
    version.safety?.holders += holders.map(\.index)
    let count = world.nodes.count { node in holders.contains { $0 === node } || isHarmed(node, version) }
    guard count <= indexerCount / 2, !version.mayBeDeleted else { return }
    throw Violation("\(id.short) \(what) with \(indexerCount) indexers, and is durable only on \(holders.map(\.name))")
  }

  /// Throws if a node with a limit has deleted a copy of which its view, signed or not, says that it has it.
  func checkClaims(of node: SimulatedNode) throws {
    guard world.models.limit(of: node) != nil, replacedTimes[node.index] == nil, let process = node.process,
      let key = node.localKey
    else { return }
    for (id, standing) in (try? Self.standings(process)) ?? [] where standing.holders.contains(key) {
      guard let version = self[id], !version.state.isStored(on: node), !isHarmed(node, version),
        try !Self.isForced(process)
      else { continue }
      throw Violation("\(node.name) says that it has \(id.short), and has deleted it")
    }
  }

  private static func standings(_ process: NodeProcess) throws -> [(id: VersionID, standing: VersionTable.Standing)] {
    try process.models { notes in try ModelLoad.names.joined().flatMap(notes.standings) }
  }

  /// Whether indexers were replaced without their votes, which takes back what only they had signed.
  private static func isForced(_ process: NodeProcess) throws -> Bool {
    try process.node.base.status().views.first { $0.name == "_encryption" }?.length != 0
  }

  /// Whether a fault may have taken the version from a disk.
  private func isHarmed(_ node: SimulatedNode, _ version: Version) -> Bool {
    replacedTimes[node.index].map { $0 >= version.safety?.startTime ?? 0 } == true
      || rottenDrives[node.index]?.contains(version.state.version.drive) == true
  }

  // MARK: In the end

  /// What is not as it must be in the end; nil when all is well. Call it while all nodes agree.
  func flaw() throws -> String? {
    guard let process = world.trusted.first?.process else { return nil }
    guard let listed = try? Self.standings(process),
      let members = try? process.node.base.members().filter({ !$0.member.isRemoved }).map(\.key)
    else { return "\(process.owner.name) cannot read the view" }
    let standings = Dictionary(listed.map { ($0.id, $0.standing) }) { first, _ in first }
    let isForced = try Self.isForced(process)
    let complete = world.trusted.filter { world.models.limit(of: $0) == nil }
    var mayBeShort =
      complete.count { $0.localKey.map(members.contains) == true }
      <= process.node.base.info.indexers.count / 2
    excusedCount = 0
    for version in versions {
      let isPromised = version.isAcknowledged && !version.mayBeDeleted
      guard let standing = standings[version.id] else {
        if isPromised, !isForced { return "the view lacks \(version.id.short), which was acknowledged" }
        if isPromised { excusedCount += 1 }
        if let flaw = leftover(of: version, beside: standings) { return flaw }
        continue
      }
      if let flaw = wrongHolder(of: version, standing, members) { return flaw }
      guard standing.isFinished || isPromised else { continue }
      if isDestroyed(version, isForced: isForced) {
        mayBeShort = true
        if isPromised { excusedCount += 1 }
      } else if let node = complete.first(where: { !isReadable(version, at: $0) }) {
        return "\(node.name) cannot read \(version.id.short)"
      }
    }
    for node in world.trusted where !mayBeShort {
      let waits = try node.process.map { try $0.driver.status(at: $0.now).waits }
      if let wait = waits?.first(where: { $0.knownReason == .copies }) { return "\(node.name) waits for \(wait.text)" }
    }
    return nil
  }

  private func isReadable(_ version: Version, at node: SimulatedNode) -> Bool {
    version.state.isStored(on: node) && node.process.map { version.state.isReadable(in: $0.store) } == true
  }

  /// Whether no trusted disk has the version, and faults explain that. A node with a limit may rely on the others.
  private func isDestroyed(_ version: Version, isForced: Bool) -> Bool {
    guard !world.trusted.contains(where: version.state.isStored) else { return false }
    return isForced
      || (version.safety?.holders ?? []).map { world.nodes[$0] }.allSatisfy {
        $0.isLost || isHarmed($0, version) || world.models.limit(of: $0) != nil
      }
  }

  /// A node with a limit may have a version by chance, since others need the same blocks.
  private func wrongHolder(of version: Version, _ standing: VersionTable.Standing, _ members: [Fixed32]) -> String? {
    for node in world.trusted {
      guard let key = node.localKey, members.contains(key) else { continue }
      let (isListed, has) = (standing.holders.contains(key), isReadable(version, at: node))
      if isListed, !has { return "\(node.name) is a holder of \(version.id.short), and cannot read it" }
      if has, !isListed, world.models.limit(of: node) == nil {
        return "\(node.name) has \(version.id.short), and is no holder of it"
      }
    }
    return nil
  }

  /// Looks for blocks of a deleted version that no other one needs.
  private func leftover(of version: Version, beside standings: [VersionID: VersionTable.Standing]) -> String? {
    guard version.mayBeDeleted else { return nil }
    let others = versions.map { ($0.id, $0.state) }
      .filter { standings[$0] != nil && $1.version.drive == version.state.version.drive }.map(\.1)
    for block in version.state.contents where !others.contains(where: { $0.contents.contains(block) }) {
      for node in world.trusted where block.found(on: node) != nil {
        // The node of a publisher may never see a version that is deleted at once.
        if node.index == version.origin, version.safety == nil { continue }
        // Without the list of a version, a node cannot tell which blocks that needs.
        if others.contains(where: { !$0.entries.allSatisfy { $0.isStored(on: node) } }) { continue }
        return "\(node.name) keeps block \(block.index) of the deleted \(version.id.short)"
      }
    }
    return nil
  }
}
