import Autobase
import ByteCoding
import Corestore
import Hyperbee
import Hypercore
import HypercoreCrypto
import NodeCore
import Registry
import Replication

/// Follows what the signed view says about files: its versions, and the entries whose drives the node follows.
struct SignedModels {
  private(set) var catalog: VersionCatalog
  var plain = PlainDrives()
  /// The view's signed log, opened separately so that reading it never blocks the base.
  private var signed: Hyperbee?
  private(set) var viewKey: Fixed32?
  private(set) var cut = Cut.none
  /// Whether the catalog has caught up with the signed view since it was last rebuilt.
  private(set) var isWhole = false
  private let sharing: SharingPolicy

  init(_ sharing: SharingPolicy) {
    self.sharing = sharing
    catalog = VersionCatalog(keepsSizes: sharing.settings.limit != nil)
  }

  var isOpen: Bool { signed != nil }
  /// The version table at the length that the catalog has reached.
  var notes: VersionTable? { signed.map { VersionTable($0.at(catalog.cursor.length)) } }

  /// The versions that have changed since the last call, and their drives.
  mutating func takeChanged() -> (ids: Set<VersionID>, drives: Set<Fixed32>) {
    exchange(&catalog.changed, with: ([], []))
  }

  mutating func takeChangedNames() -> Set<ExactText> { exchange(&catalog.changedNames, with: []) }

  /// - Returns: whether the catalogue has all that is signed, and whether all offers have been looked up.
  mutating func read(at now: UInt64, _ logs: DriveLogs, work: inout Int) throws -> (versions: Bool, offers: Bool) {
    let node = sharing.node
    let view = try node.base.reading { try node.base.view(RegistryView.name) }
    guard view.signedLength > 0, try node.store.has(key: view.key) else {
      if viewKey == nil { isWhole = view.signedLength == 0 }
      return (true, true)
    }
    cut = view.cut
    if viewKey != view.key || catalog.cursor.isBehind(view.cut) {
      // Rebuild the catalog: a forced replacement of indexers can undo signed changes, and a compaction drops old
      // states.
      signed = Hyperbee(try node.store.get(key: view.key), options: Hyperbee.Options(cachedNodes: 256))
      (viewKey, isWhole) = (view.key, false)
      let changed = (
        catalog.changed.ids.union(catalog.byID.keys), catalog.changed.drives.union(catalog.byDrive.keys)
      )
      catalog = VersionCatalog(keepsSizes: sharing.settings.limit != nil)
      catalog.changed = changed
    }
    guard let bee = signed else { return (true, true) }
    return try bee.log.reading {
      let length = min(view.signedLength, bee.log.length)
      catalog.passOverRecords(to: length, appliedBy: node.records.bee)
      guard try catalog.advance(in: bee, to: length, work: &work) else { return (false, true) }
      isWhole = true
      guard sharing.sharesDrives, try node.newestDefinition().isRegistry else {
        plain = PlainDrives()
        return (true, true)
      }
      plain.follow(view.cut)
      let isOpen = { [catalog, sharing] (log: Fixed32) in
        // A peer may have asked for an empty view before this node knew of it.
        try logs.isNamed(log) && !catalog.pins(discoveryKey: log)
          && node.store.log(discoveryKey: log).map { $0.length == 0 && !sharing.isOfRegistry($0) } != false
      }
      try plain.survey(sharing, signed: bee.at(length), at: now, isOpen: isOpen)
      return (true, try plain.search(bee, to: length, at: now, work: &work, isOpen: isOpen))
    }
  }

  /// Whether the view has a version of a drive that the catalogue does not, or lists this node as a new holder of one.
  func hasUnsignedVersion(of drive: Fixed32) throws -> Bool {
    try sharing.node.base.reading {
      let bee = sharing.node.records.bee
      guard bee.log.length >= catalog.cursor.length else { return true }
      var changes = try bee.diff(catalog.cursor.length, range: VersionTable.range)
      while let change = try changes.next() {
        guard let key = change.left?.key, let value = change.left?.value else { continue }
        if value.starts(with: drive.bytes) { return true }
        guard case .standing(let id)? = VersionTable.subject(of: key)?.subject, try listsThisNode(value),
          try change.right?.value.map(listsThisNode) != true
        else { continue }
        if catalog.byID[id]?.first?.version.drive == drive { return true }
      }
      return false
    }
  }

  private func listsThisNode(_ standing: [UInt8]) throws -> Bool {
    try VersionTable.Standing(decoding: standing).holders.contains { $0 == sharing.node.localKey }
  }
}
