package import ByteCoding
package import Definitions

/// How many versions stay of each model whose name begins with a prefix.
package struct RetentionRule: Hashable {
  package let prefix: ExactText
  package let keptCount: UInt64
  /// How long the trash keeps what the rule takes. It is part of the rule, since any writer may be the one that acts.
  package let trashMilliseconds: UInt64
  /// Whether the rule came from a backup, and waits for the operator.
  package var isSuspended = false

  /// The beginning of the tags that protect undeleted versions from a rule.
  package static let tagPrefix = "undeleted-"

  package init(prefix: String, keptCount: UInt64, trashMilliseconds: UInt64) {
    (self.prefix, self.keptCount, self.trashMilliseconds) = (ExactText(prefix), keptCount, trashMilliseconds)
  }

  /// The finished versions that are too many and have no branch or tag, the oldest first.
  ///
  /// - Parameters:
  ///   - names: a model, and any place in the trash whose versions are about to join it.
  ///   - known: the outline of a version, if the caller has it.
  package func surplus(
    of names: String..., in table: VersionTable, known: (VersionID) -> VersionOutline? = { _ in nil }
  ) throws -> [VersionID] {
    guard try names.reduce(0, { try $0 + table.standings(of: $1).count }) > keptCount,
      try !names.contains(where: table.isMirror)
    else { return [] }
    let all = try names.reduce(into: [VersionID: VersionOutline]()) { all, name in
      all.merge(try table.outlines(of: name, known: known)) { first, _ in first }
    }
    let named = Set(try names.flatMap { try table.refs(of: $0) }.map(\.id))
    return VersionOutline.versions(in: all, beyondNewest: keptCount).filter { !named.contains($0) }
  }
}

extension RetentionRule: CompactCodable {
  package func encode(into writer: inout Writer) {
    writer.string(prefix.text)
    for number in [keptCount, trashMilliseconds] { writer.uint(number) }
    writer.bool(isSuspended)
  }

  package init(from reader: inout Reader) throws(DecodingError) {
    try self.init(prefix: reader.string(), keptCount: reader.uint(), trashMilliseconds: reader.uint())
    isSuspended = try reader.bool()
  }
}

extension [RetentionRule] {
  /// The rule with the longest prefix of a model's name; nil if there is none, or it is suspended.
  package func rule(for name: String) -> RetentionRule? {
    let fitting = filter { name.utf8.starts(with: $0.prefix.text.utf8) && !TrashItem.isPlace(name) }
    return fitting.max { $0.prefix < $1.prefix }.flatMap { $0.isSuspended ? nil : $0 }
  }
}

extension SettingTable {
  /// The setting whose items are the ``RetentionRule``s.
  package func retention() throws -> Setting { try setting("retention".utf8) }
}

extension VersionTable {
  /// The tags that must follow an undeletion, so that no rule takes its versions again at once.
  package func protectingTags(after operation: ModelOperation) throws -> [ModelOperation] {
    guard case .undelete(let name, let time, let newName) = operation, case let place = TrashItem.place(name, time),
      let rule = (try SettingTable(bee).retention().items() as [RetentionRule]).rule(for: newName)
    else { return [] }
    let ids = try Set(rule.surplus(of: newName, place, in: self)).sorted().filter { try standing(place, $0) != nil }
    let moves = ids.map { ModelOperation.Move(RetentionRule.tagPrefix + $0.short, isTag: true, from: nil, to: $0) }
    return moves.isEmpty ? [] : [.moveRefs(name: newName, moves)]
  }
}
