import ByteCoding
import Hyperbee
import HypercoreCrypto
import Registry

/// The versions of the signed view, without their lists of files.
struct Catalogue {
  struct Key: Hashable, Comparable {
    let name: ExactText
    let id: VersionID

    static func < (a: Key, b: Key) -> Bool { a.id != b.id ? a.id < b.id : a.name < b.name }
    var text: String { "\(name.text)@\(id.short)" }
  }

  struct Item {
    let key: Key
    /// Has no files.
    let version: ModelVersion
    /// The beginning of each file's hash, and its size. Only a node with a limit needs them.
    let sizes: [(hash: Int, byteCount: UInt64)]
    var standing = ModelNotes.Standing()
  }

  private(set) var items: [Key: Item] = [:]
  private(set) var byDrive: [Fixed32: Set<Key>] = [:]
  /// How many versions pin each log, by its discovery key.
  private var pinCounts: [Fixed32: Int] = [:]
  private(set) var cursor = ViewCursor(ModelNotes.range)
  /// The drives whose versions have changed.
  var changed: Set<Fixed32> = []
  private let keepsSizes: Bool

  init(keepsSizes: Bool) { self.keepsSizes = keepsSizes }

  func pins(discoveryKey: Fixed32) -> Bool { pinCounts[discoveryKey] != nil }
  func versions(of drive: Fixed32) -> [Item] { byDrive[drive, default: []].sorted().compactMap { items[$0] } }

  /// - Returns: whether it has reached `length`.
  mutating func advance(in signed: Hyperbee, to length: UInt64, work: inout Int) throws -> Bool {
    var cursor = cursor
    defer { self.cursor = cursor }
    return try cursor.advance(in: signed, to: length, work: &work) { key, value in
      switch ModelNotes.subject(of: key) {
      case (let name, .version(let id))?: set(Key(name: ExactText(name), id: id), value)
      case (let name, .standing(let id))?:
        // The version comes first in the order of the keys.
        let key = Key(name: ExactText(name), id: id)
        guard let value, let drive = items[key]?.version.drive else { return }
        items[key]?.standing = try ModelNotes.Standing(decoding: value)
        changed.insert(drive)
      default: break
      }
    }
  }

  private mutating func set(_ key: Key, _ bytes: [UInt8]?) {
    let old = items.removeValue(forKey: key)
    if let old { index(old, by: -1) }
    guard var version = bytes.flatMap({ try? ModelVersion(decoding: $0) }) else { return }
    let sizes = version.files.prefix(keepsSizes ? .max : 0).map { file in
      (file.hash.bytes.prefix(8).reduce(0) { $0 &<< 8 | Int($1) }, file.byteCount)
    }
    (version.files, version.message) = ([], "")
    let item = Item(key: key, version: version, sizes: sizes, standing: old?.standing ?? ModelNotes.Standing())
    items[key] = item
    index(item, by: 1)
  }

  private mutating func index(_ item: Item, by step: Int) {
    let drive = item.version.drive
    changed.insert(drive)
    if step > 0 { byDrive[drive, default: []].insert(item.key) } else { byDrive[drive]?.remove(item.key) }
    if byDrive[drive]?.isEmpty == true { byDrive[drive] = nil }
    for log in [drive, item.version.contents.key].map({ discoveryKey(of: $0) }) {
      let count = pinCounts[log, default: 0] + step
      pinCounts[log] = count > 0 ? count : nil
    }
  }
}
