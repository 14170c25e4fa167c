import ByteCoding
import Hyperbee
import Hypercore
import Registry
import Testing

/// Changes of settings that were made without knowing of each other.
@Suite struct SettingTests {
  private struct Host: RegistryHost {
    func addIndexer(_ key: Fixed32) {}
    func addPlainWriter(_ key: Fixed32) {}
    func removeWriter(_ key: Fixed32) {}
    func isRemovable(_ key: Fixed32) -> Bool { true }
  }

  private let view = DatabaseView(MemoryLog(), initial: .registry)
  private var setting: SettingTable.Setting { get throws { try SettingTable(view.bee).setting("x".utf8) } }

  private func apply(_ operations: DatabaseOperation...) throws {
    for operation in operations {
      let origin = DatabaseRule.Origin(Ticket(writer: Fixed32(), length: view.bee.version), isFirst: false)
      try DatabaseRule().apply(operation.encoded(), from: origin, to: view, host: Host())
    }
  }

  @Test(arguments: [false, true], [false, true])
  func removalWinsInEitherOrder(isFirst: Bool, existed: Bool) throws {
    if existed { try apply(setting.operation(.set, [1])) }
    let (value, removal) = try (setting.operation(.set, [2]), setting.operation(.remove))
    try isFirst ? apply(removal, value) : apply(value, removal)
    #expect(try setting.value.isEmpty)
    try apply(setting.operation(.set, [3]))
    #expect(try setting.value == [3])
  }

  @Test func valueMustHaveSeenEveryRemoval() throws {
    let removal = try setting.operation(.remove)
    try apply(removal)
    try apply(removal, setting.operation(.set, [1]))
    #expect(try setting.value.isEmpty)
  }

  /// Nor may a wider rule step in, which could keep fewer versions.
  @Test func suspendedRuleCoversNoModel() {
    var rules = ["", "team/"].map { RetentionRule(prefix: $0, keptCount: 1, trashMilliseconds: 0) }
    #expect(rules.rule(for: "team/model") == rules[1])
    rules[1].isSuspended = true
    #expect(rules.rule(for: "team/model") == nil && rules.rule(for: "other/model") == rules[0])
  }

  @Test func idempotentWriteCannotCarryASetting() throws {
    let id = WriteID(series: [UInt8](repeating: 0, count: 16), number: 0)
    try apply(.once(OnceOperation(id, messages: [setting.operation(.set, [1]).encoded()])))
    #expect(try SettingTable(view.bee).stamp() == nil)
  }

  @Test(arguments: [false, true])
  func deletionHoldsOnlyUnderItsRule(hasChanged: Bool) throws {
    let (version, table) = ([UInt8](repeating: 1, count: 32), VersionTable(view.bee))
    try apply(.model(.putVersion(name: "m", version: version)), setting.operation(.set, [1]))
    let seen = AsSeen(
      ModelOperation.deleteVersion(name: "m", VersionID(of: version)).encoded(), [try table.sight(of: "m")])
    let deletion = try setting.operation(.enforce, ModelOperation.asSeen(seen).encoded())
    if hasChanged { try apply(setting.operation(.set, [2])) }
    try apply(deletion)
    #expect(try table.has("m") == hasChanged)
  }
}
