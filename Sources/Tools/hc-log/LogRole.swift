import Autobase
import ByteCoding
import Corestore
import Hyperbee
import Hypercore
import Hyperdrive
import RegistryNode

/// What a log is for.
struct LogRole {
  /// The names in JSON output.
  enum Kind: String {
    case ownLog = "own-log"
    case writer, view, system, encryption, drive
    case driveContent = "drive-content"
    case tree
    case classicInput = "classic-input"
    case classicOutput = "classic-output"
    case plain
    /// Its first block is not here, and nothing else tells.
    case unknown
  }

  var kind: Kind
  /// Whether the base has left this view, system or encryption log for one with other indexers.
  var isFormer = false
  /// The name of the writer's node, or of the view.
  var name: String?
  /// The drive whose content the log holds.
  var drive: Fixed32?

  init(_ kind: Kind) { self.kind = kind }

  /// As far as the log itself tells.
  init(manifest: Manifest?, firstBlock: [UInt8]?) {
    if manifest.map(ViewIdentity.isOfView) == true {
      kind = .view
    } else if let firstBlock, let found = NodeFormat.detect(firstBlock: firstBlock) {
      kind = found.format == .v7 ? .writer : found.role == .input ? .classicInput : .classicOutput
    } else if let firstBlock {
      kind = (try? Hyperbee.isHyperbee(MemoryLog([firstBlock]))) == true ? .tree : .plain
    } else {
      kind = .unknown
    }
  }

  /// As far as a log of a store tells. If the log lacks its first block, its newest block tells a writer or a tree.
  init(of log: Hypercore) {
    // A block that cannot be read tells nothing, and the list of logs must still be shown.
    let first = try? log.get(0)
    self.init(manifest: log.manifest, firstBlock: first)
    guard kind == .unknown, log.length > 1, let newest = try? log.get(log.length - 1) else { return }
    if (try? Hyperbee.holdsTree(log)) == true {
      kind = .tree
    } else if let message = try? OplogMessage(decoding: newest), !message.heads.isEmpty {
      kind = .writer
    }
  }

  /// For people.
  func text(_ keyText: (Fixed32) -> String) -> String {
    let words = kind.rawValue.split(separator: "-").joined(separator: " ")
    return (isFormer ? "former " : "") + words + (name.map { " " + $0 } ?? "")
      + (drive.map { " of " + keyText($0) } ?? "")
  }
}

extension LogRole {
  /// The roles of all logs of a store.
  static func all(in store: Corestore) throws -> [Fixed32: LogRole] {
    let logs = try store.cores().map { try store.get(key: $0.key, isReadOnly: true) }
    let nodes = StoredNodeNames.all(in: store)
    var roles: [Fixed32: LogRole] = [:]
    var bases: [Fixed32: [Hypercore]] = [:]
    for log in logs {
      roles[log.key] = LogRole(of: log)
      if let base = try log.baseKey() { bases[base, default: []].append(log) }
    }
    for (base, logs) in bases {
      let names = try logs.map { try $0.userData(UserDataKey.view).map { String(decoding: $0, as: UTF8.self) } }
      let present = presentViews(of: base, named: names.compactMap(\.self), in: store)
      for (log, name) in zip(logs, names) {
        var role: LogRole
        if let name {
          role = LogRole(name == "_system" ? .system : name == "_encryption" ? .encryption : .view)
          role.name = role.kind == .view ? name : nil
          role.isFormer = present?.views.contains(log.key) == false
        } else {
          role = LogRole(log.key == present?.local ? .ownLog : .writer)
          role.name = nodes[log.key]
        }
        roles[log.key] = role
      }
    }
    for log in logs {
      guard let content = try? Drive.contentKey(of: log, in: store) else { continue }
      roles[log.key] = LogRole(.drive)
      roles[content] = LogRole(.driveContent)
      roles[content]?.drive = log.key
    }
    return roles
  }

  /// The logs that a base uses now; nil when it cannot be opened.
  private static func presentViews(
    of key: Fixed32, named names: [String], in store: Corestore
  ) -> (local: Fixed32?, views: Set<Fixed32>)? {
    let views = Set(exactly: names.filter { !$0.hasPrefix("_") }).sorted().map(\.text)
    // The base is only read, so it applies nothing.
    guard let base = try? Autobase(store, ClosureApplication(views: views) { _, _ in }, key: key),
      let status = try? base.status()
    else { return nil }
    return (base.local?.key, Set(status.views.map(\.key)))
  }
}
