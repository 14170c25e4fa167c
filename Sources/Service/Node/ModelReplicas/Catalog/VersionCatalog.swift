import ByteCoding
import Hyperbee
import HypercoreCrypto
import Registry

/// The versions of the signed view, without their lists of files.
struct VersionCatalog {
  struct Key: Hashable, Comparable {
    let name: ExactText
    let id: VersionID

    static func < (a: Key, b: Key) -> Bool { a.id != b.id ? a.id < b.id : a.name < b.name }
    var text: String { VersionTable.text(name.text, id) }
    var isInTrash: Bool { TrashItem.isPlace(name.text) }
  }

  final class Item {
    let key: Key
    /// The version without its files and message, to save memory.
    let version: ModelVersion
    let outline: VersionOutline
    /// The beginning of each file's hash, and its size. Only a node with a limit needs them.
    let sizes: [(hash: Int, byteCount: UInt64)]
    let byteCount: UInt64
    fileprivate(set) var standing: VersionTable.Standing

    init(_ key: Key, _ version: ModelVersion, sizes: [(hash: Int, byteCount: UInt64)], standing: VersionTable.Standing)
    {
      var bare = version
      (bare.files, bare.message, outline) = ([], "", VersionOutline(version))
      (self.key, self.version, self.sizes, byteCount, self.standing) = (key, bare, sizes, version.byteCount, standing)
    }
  }

  private(set) var items: [Key: Item] = [:]
  private(set) var byDrive: [Fixed32: [Item]] = [:]
  /// The items of each version id. Several models, and the trash, can share one version.
  private(set) var byID: [VersionID: [Item]] = [:]
  private(set) var unfinished: Set<Key> = []
  /// The trash items, by their place in the trash.
  private(set) var trash: [ExactText: TrashItem] = [:]
  /// How many versions pin each log, by its discovery key, and how many of them are in the trash.
  private var pinCounts: [Fixed32: (all: Int, deleted: Int)] = [:]
  private(set) var contents = ContentCounts()
  private(set) var cursor = ViewCursor(VersionTable.range)
  /// The versions that have changed, and their drives.
  var changed = (ids: Set<VersionID>(), drives: Set<Fixed32>())
  /// The models whose versions, branches or tags have changed.
  var changedNames: Set<ExactText> = []
  private let keepsSizes: Bool

  init(keepsSizes: Bool) { self.keepsSizes = keepsSizes }

  func pins(discoveryKey: Fixed32) -> Bool { pinCounts[discoveryKey] != nil }
  func isOnlyInTrash(discoveryKey: Fixed32) -> Bool { pinCounts[discoveryKey].map { $0.all == $0.deleted } == true }
  func versions(of drive: Fixed32) -> [Item] { byDrive[drive] ?? [] }

  /// Moves to `length` without reading, if only records have changed. Versions are notes of the view.
  mutating func passOverRecords(to length: UInt64, appliedBy bee: Hyperbee) {
    cursor.passOverRecords(to: length, appliedBy: bee)
  }

  /// - Returns: whether the catalog has reached `length`.
  mutating func advance(in signed: Hyperbee, to length: UInt64, work: inout Int) throws -> Bool {
    var cursor = cursor
    defer { self.cursor = cursor }
    let start = cursor.length
    return try cursor.advance(in: signed, to: length, work: &work) { key, value in
      let subject = VersionTable.subject(of: key)
      if let subject { changedNames.insert(ExactText(subject.name)) }
      switch subject {
      case (let name, .version(let id))?:
        let key = Key(name: ExactText(name), id: id)
        let old = try items[key].flatMap { _ in try VersionTable(signed.at(start)).version(name, id) }
        if let old { contents.count(old, isInTrash: key.isInTrash, by: -1) }
        set(key, value)
      case (let name, .standing(let id))?:
        // A version's key sorts before the key of its `Standing`, so the item exists by now.
        let key = Key(name: ExactText(name), id: id)
        guard let value, let item = items[key] else { return }
        item.standing = try VersionTable.Standing(decoding: value)
        noteChange(of: item)
      case (let name, .ref(ModelOperation.main))?:
        let id = value.flatMap { VersionID($0.dropLast()) }
        if let drive = id.flatMap({ items[Key(name: ExactText(name), id: $0)] })?.version.drive {
          changed.drives.insert(drive)
        }
      case (let place, .deletion)?: trash[ExactText(place)] = try value.map { try TrashItem(decoding: $0) }
      default: break
      }
    }
  }

  private mutating func set(_ key: Key, _ bytes: [UInt8]?) {
    let old = items.removeValue(forKey: key)
    if let old { index(old, by: -1) }
    guard let version = bytes.flatMap({ try? ModelVersion(decoding: $0) }) else { return }
    contents.count(version, isInTrash: key.isInTrash, by: 1)
    let sizes = version.files.prefix(keepsSizes ? .max : 0).map { ($0.shortHash, $0.byteCount) }
    let item = Item(key, version, sizes: sizes, standing: old?.standing ?? VersionTable.Standing())
    items[key] = item
    index(item, by: 1)
  }

  private mutating func noteChange(of item: Item) {
    changed.ids.insert(item.key.id)
    changed.drives.insert(item.version.drive)
    if items[item.key]?.standing.isFinished == false {
      unfinished.insert(item.key)
    } else {
      unfinished.remove(item.key)
    }
  }

  private mutating func index(_ item: Item, by step: Int) {
    func change(_ list: inout [Item]?) {
      var items = list.take() ?? []
      if step > 0 { items.append(item) } else { items.removeAll { $0 === item } }
      list = items.isEmpty ? nil : items
    }
    let drive = item.version.drive
    noteChange(of: item)
    change(&byDrive[drive])
    change(&byID[item.key.id])
    for log in [drive, item.version.contents.key].map({ discoveryKey(of: $0) }) {
      let (all, deleted) = pinCounts[log] ?? (0, 0)
      pinCounts[log] = all + step > 0 ? (all + step, deleted + (item.key.isInTrash ? step : 0)) : nil
    }
  }
}
