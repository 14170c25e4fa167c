import Autobase
import ByteCoding
import Corestore
import Hypercore
import Hyperdrive
import NodeCore
import Registry

/// Makes the drive of each entry show the files of its branch `main`, for readers that do not know about versions.
///
/// A drive shows its newest state. That is not `main` after the branch was moved back, or a publication has failed, and
/// only the publisher could change it. So the entry gets a ``FixedList`` instead, which each node makes by itself.
struct MainDriveSync {
  /// The drives whose models may need a ``FixedList``.
  var pending: Set<Fixed32> = []
  /// Limits a step to about 2 ms.
  private static let drivesPerStep = 16
  private let restMilliseconds: UInt64
  private var surveyTime: UInt64?
  /// For each drive that has grown without a finished version, when the grace period for its publication ends.
  private var graceDeadlines: [Fixed32: UInt64] = [:]

  init(restMilliseconds: UInt64) { self.restMilliseconds = restMilliseconds }

  var nextDeadline: UInt64? { pending.isEmpty ? ([surveyTime].compactMap(\.self) + graceDeadlines.values).min() : 0 }

  /// Stores the fixed lists that entries need.
  ///
  /// - Returns: the operations that point the entries to the new lists.
  mutating func step(_ catalog: VersionCatalog, at node: RegistryNode, now: UInt64) throws -> [ModelOperation] {
    // Check all drives periodically, since a killed publisher may leave no change in the view.
    if surveyTime ?? .max <= now { (pending, surveyTime) = (Set(catalog.byDrive.keys), nil) }
    surveyTime = catalog.items.isEmpty ? nil : surveyTime ?? now + restMilliseconds
    let drives = pending.union(graceDeadlines.filter { $0.value <= now }.keys).sorted().prefix(Self.drivesPerStep)
    pending.subtract(drives)
    defer { for drive in drives where graceDeadlines[drive] ?? .max <= now { graceDeadlines[drive] = nil } }
    var operations: [ModelOperation] = []
    for drive in drives {
      let versions = catalog.versions(of: drive).filter(\.standing.isFinished)
      for name in Set(versions.map(\.key.name)).sorted() where !TrashItem.isPlace(name.text) {
        do {
          guard let (main, list, isNew) = try node.base.reading({ try look(at: name.text, versions, node, now) }) else {
            continue
          }
          try list.store(in: node.store)
          if isNew { operations.append(.showMain(name: name.text, main, drive: list.key)) }
        } catch is LogError {
          // Blocks are missing. The drive is checked again once the version has been fetched.
        }
      }
    }
    return operations
  }

  private mutating func look(
    at name: String, _ versions: [VersionCatalog.Item], _ node: RegistryNode, _ now: UInt64
  ) throws -> (VersionID, FixedList, isNew: Bool)? {
    let (notes, store) = (VersionTable(node.records.bee), node.store)
    guard let id = try notes.ref(name, ModelOperation.main)?.id,
      let main = versions.first(where: { $0.key.id == id })?.version,
      let shown = try node.view.get(name)?.driveKey, try store.has(key: main.drive)
    else { return nil }
    let drive = try Drive(key: main.drive, in: store)
    guard try main.list.isComparable(with: drive.log), (try? main.list.check(drive.log)) != nil else { return nil }
    if shown != main.drive {
      guard try notes.isFixedList(shown), try !isStored(shown, in: store) else { return nil }
    } else if !versions.contains(where: { $0.version.list.length > main.list.length }) {
      // A drive that was pinned, not published, is expected to grow: its owner still writes to it.
      guard main.source.isExactly(ModelVersion.published), drive.log.length > main.list.length else {
        graceDeadlines[main.drive] = nil
        return nil
      }
      let end = graceDeadlines[main.drive] ?? now + restMilliseconds / 4
      graceDeadlines[main.drive] = end
      guard end <= now else { return nil }
    }
    return (id, try FixedList(drive.checkout(main.list.length)), shown == main.drive)
  }

  private func isStored(_ key: Fixed32, in store: Corestore) throws -> Bool {
    guard try store.has(key: key), case let log = try store.get(key: key) else { return false }
    return log.length > 0 && log.contiguousLength == log.length
  }
}
