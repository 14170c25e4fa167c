import ByteCoding
import NodeCore
import Registry

/// Finds the versions that the cluster's ``RetentionRule``s send to the trash. Every writer does so, by its signed
/// state, and the deletion that is ordered first takes effect.
struct RuleEnforcer {
  private static let (modelsPerStep, versionsPerModel) = (8, 32)
  private static let retryMilliseconds: UInt64 = 5_000

  private var setting: SettingTable.Setting?
  private var rules: [RetentionRule] = []
  /// The models to look at.
  private var pending: Set<ExactText> = []
  /// The models that had too many versions at the last look. Their deletions may not have been appended.
  private var retry: (names: Set<ExactText>, time: UInt64) = ([], 0)
  /// The time of the last deletion. Deletions of one model at the same time would be one item in the trash.
  private var lastTime: UInt64 = 0

  var nextDeadline: UInt64? { pending.isEmpty ? retry.names.isEmpty ? nil : retry.time : 0 }

  mutating func noteChanges(of names: Set<ExactText>) {
    pending.formUnion(names.lazy.filter { [rules] in rules.rule(for: $0.text) != nil })
  }

  /// - Parameters:
  ///   - newest: the state with all that is not signed yet.
  ///   - displaced: the versions that stay for now.
  ///   - time: milliseconds since 1970.
  mutating func operations(
    _ catalog: VersionCatalog, signed: VersionTable, newest: VersionTable, sparing displaced: DisplacedVersions,
    time: UInt64, at now: UInt64
  ) throws -> [DatabaseOperation] {
    let present = try SettingTable(signed.bee).retention()
    if exchange(&setting, with: present) != present {
      rules = present.items()
      if !rules.isEmpty { noteChanges(of: Set(catalog.items.keys.map(\.name))) }
    }
    if retry.time <= now { pending.formUnion(exchange(&retry, with: ([], now + Self.retryMilliseconds)).names) }
    guard !pending.isEmpty, case let spared = displaced.ids else { return [] }
    var due: [DatabaseOperation] = []
    for key in Array(pending.prefix(Self.modelsPerStep)) {
      if case let name = key.text, let rule = rules.rule(for: name) {
        let ids = try [signed, newest].map {
          try rule.surplus(of: name, in: $0) { catalog.byID[$0]?.first?.outline }.filter { id in
            !spared.contains(id) && catalog.byID[id]?.first.map { displaced.mayInclude($0.version) } != true
          }
        }
        if !ids[0].isEmpty { retry.names.insert(key) }
        let stillDue = try SettingTable(newest.bee).retention() == present ? Set(ids[1]) : []
        for id in ids[0].filter(stillDue.contains).prefix(Self.versionsPerModel) {
          lastTime = (time..<time + 60_000).contains(lastTime) ? lastTime + 1 : time
          let deletion = AsSeen(
            ModelOperation.deleteVersion(name: name, id).encoded(), [try signed.sight(of: name, version: id)],
            time: lastTime, expiry: lastTime + rule.trashMilliseconds)
          due.append(present.operation(.enforce, ModelOperation.asSeen(deletion).encoded()))
        }
      }
      pending.remove(key)
    }
    return due
  }
}
