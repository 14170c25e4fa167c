import ArgumentParser
import ByteCoding
import JSON
import Registry
import RegistryNode
import StoreToolKit
import ToolKit

struct RetentionCommand: AuditedCommand {
  static let configuration = CommandConfiguration(
    commandName: "retention", abstract: "List or set the rules that move old versions of models to the trash.",
    discussion: "A version that has a branch or tag is always kept. If several rules match, the longest prefix wins.")
  static let resumingHint =
    "check the rules in \(here: "registry-admin retention"), then run \(here: "registry-admin retention --resume")"

  @Argument(help: "The rule applies to models whose names begin with this prefix, such as team/.")
  var prefix: String?

  @Option(
    name: .customLong("keep-last"), help: ArgumentHelp("Keep the newest n versions of each model.", valueName: "n"))
  var keptCount: UInt32?

  @Option(
    name: .customLong("trash"),
    help: ArgumentHelp("How long older versions stay in the trash (default: 7d).", valueName: "time"),
    transform: DurationArgument.age)
  var trashTime: DurationArgument?

  @Flag(name: .customLong("remove"), help: "Remove the rule for this prefix.")
  var removes = false

  @Flag(name: .customLong("resume"), help: "Reactivate the rules that a restore has suspended.")
  var resumes = false

  @Flag(name: .customLong("dry-run"), help: "Say which versions would go to the trash, and change nothing.")
  var previews = false

  @OptionGroup var confirmation: Confirmation
  @OptionGroup var change: SettingChange

  var location: StoreLocation { change.location }
  var isDryRun: Bool { previews || prefix == nil && !resumes }

  func validate() throws {
    guard [keptCount != nil, removes].count(where: \.self) == (prefix == nil ? 0 : 1), !resumes || prefix == nil else {
      throw ValidationError("give a prefix with either --keep-last or --remove, or give --resume without a prefix")
    }
    if trashTime != nil, keptCount == nil { throw ValidationError("--trash needs --keep-last") }
    if keptCount == 0 || trashTime?.milliseconds == 0 {
      throw ValidationError("--keep-last and --trash must be above 0")
    }
    if let prefix, !(1...1_024).contains(prefix.utf8.count) || prefix.contains("*") {
      throw ValidationError(
        "the prefix must be the literal beginning of model names, such as team/, without *, and 1 to 1024 bytes long")
    }
  }

  func perform() throws {
    try change.catchUp(isRequired: !isDryRun)
    let (setting, rules, (plan, sparedCount), doubt) = try change.read { node in
      guard try node.newestDefinition().isRegistry else {
        throw ToolError(
          .usage, "retention rules apply only to the models of a registry, and this database is not a registry",
          hint: "to limit the history of records, run the node with --keep-history")
      }
      let setting = try node.settings().retention()
      let rules = try changed(setting.items())
      return (setting, rules, try Self.plan(rules, node), try FeatureGate(node).doubtAboutSettings())
    }
    change.warn(ofPrefixes: rules.map(\.prefix.text))
    if keptCount == 1 {
      Messages.warning(
        "--keep-last 1 is risky: a large upload that fails midway can leave an "
          + "incomplete version as the newest one, and the last complete version then moves "
          + "to the trash a day later. Use --keep-last 2 to avoid this")
    }
    let surplusCount = plan.values.joined().joined().count
    if !isDryRun, rules != setting.items() {
      if let time = plan.filter({ !$0.value.joined().isEmpty }).keys.map(\.trashMilliseconds).min() {
        try confirmation.ask(
          "move \(counted(surplusCount, "version")) to the trash, to be deleted for good after \(Self.text(time))")
      }
      try change.awaitSignatures(
        change.append { _ in [setting.setting(rules)] }, otherwise: "the change takes effect once it is signed")
    }
    try report(rules, plan)
    if rules.isEmpty { return Messages.note("the cluster \(previews ? "would have" : "has") no retention rules") }
    if surplusCount > 0 || previews {
      Messages.note("the nodes \(previews ? "would" : "will") move \(counted(surplusCount, "version")) to the trash")
    }
    if sparedCount > 0 {
      Messages.note(
        "\(counted(sparedCount, "version")) that recently lost a branch or tag will move to the trash within a day")
    }
    if rules.contains(where: \.isSuspended) { Messages.hint(Self.resumingHint) }
    if let doubt { Messages.warning("the retention rules are not being applied yet: \(doubt)") }
  }

  private func changed(_ old: [RetentionRule]) throws -> [RetentionRule] {
    var rules = old.filter { $0.prefix != prefix.map { ExactText($0) } }
    if removes, rules == old {
      throw ToolError(
        .negative, "there is no retention rule for the prefix \(prefix ?? "")",
        hint: "\(here: "registry-admin retention") lists the rules")
    }
    if let prefix, let keptCount {
      let before = old.first { $0.prefix == ExactText(prefix) }?.trashMilliseconds
      let time = trashTime.map { UInt64($0.milliseconds) } ?? before ?? NodeDriver.Settings().trashMilliseconds
      rules.append(RetentionRule(prefix: prefix, keptCount: UInt64(keptCount), trashMilliseconds: time))
    }
    for index in rules.indices where resumes { rules[index].isSuspended = false }
    return rules.sorted { $0.prefix < $1.prefix }
  }

  /// For each rule and each model that it covers, the versions that it takes now; and how many it takes later.
  private static func plan(_ rules: [RetentionRule], _ node: RegistryNode) throws -> ([RetentionRule: [[String]]], Int)
  {
    guard !rules.isEmpty else { return ([:], 0) }
    let (table, displaced) = (VersionTable(node.records.bee), try DisplacedVersions(of: node).ids)
    var (plan, sparedCount, last) = ([RetentionRule: [[String]]](), 0, String?.none)
    while let name = try table.name(after: last) {
      last = name
      guard let rule = rules.rule(for: name), try !table.isMirror(name) else { continue }
      let ids = try rule.surplus(of: name, in: table)
      plan[rule, default: []].append(ids.filter { !displaced.contains($0) }.map { VersionTable.text(name, $0) })
      sparedCount += ids.count(where: displaced.contains)
    }
    return (plan, sparedCount)
  }

  private static func text(_ time: UInt64) -> String {
    time % 86_400_000 == 0 ? "\(time / 86_400_000)d" : "\(DurationArgument(milliseconds: Int64(clamping: time)))"
  }

  private func report(_ rules: [RetentionRule], _ plan: [RetentionRule: [[String]]]) throws {
    let output = Output.standard()
    var table = Table(("PREFIX", .left), ("KEEP", .right), ("TRASH", .right), ("MODELS", .right))
    for rule in rules {
      let (models, time) = (plan[rule] ?? [], Int64(clamping: rule.trashMilliseconds))
      if change.options.json {
        try output.line([
          "prefix": .string(rule.prefix.text), "keepLast": .integer(Int64(clamping: rule.keptCount)),
          "trash": .integer(time),
          "suspended": .bool(rule.isSuspended), "models": .integer(Int64(models.count)),
          "surplus": .array(models.joined().map { .string($0) }),
        ])
        continue
      }
      for version in models.joined() where previews {
        try output.line(SafeText.line("would move \(version) to the trash"))
      }
      table.add(
        SafeText.line(rule.prefix.text), "\(rule.keptCount)",
        Self.text(rule.trashMilliseconds),
        rule.isSuspended ? "suspended" : "\(models.count)")
    }
    if !change.options.json, !rules.isEmpty { try table.write(to: output) }
    try output.flush()
  }
}
