import Registry

/// What a list answers with.
///
/// The parameters have a dot, since any plain word can be a field, and so already is a filter.
enum ListKind: Sendable {
  case records
  /// `only.count`: see ``RecordCount``.
  case count
  /// `only.values=FIELD`: see ``DistinctValues``.
  case values(field: String)
  /// `by.change`: see ``NewestRecords``.
  case newest
  /// `only.plan`: how the records would be found.
  case plan

  static let parameters = ["only.count", "only.values", "by.change", "only.plan"]

  init(_ given: Parameters) throws(Refusal) {
    var named: [ListKind] = given["only.values"].map { [.values(field: $0)] } ?? []
    if try given.flag("only.count") { named.append(.count) }
    if try given.flag("by.change") { named.append(.newest) }
    if try given.flag("only.plan") { named.append(.plan) }
    guard named.count <= 1 else {
      throw .badRequest("only one of \(Self.parameters.joined(separator: ", ")) can be given")
    }
    self = named.first ?? .records
    if case .values = self, given["by.field"] != nil {
      throw .badRequest("the parameters only.values and by.field cannot be combined")
    }
    guard case .newest = self else { return }
    let ranges = RecordSelection.comparisons.dropFirst()
    let other = given.all.first { name, _ in
      ["index", "by.field"].contains(name) || ranges.contains { name == $0 || name.hasPrefix($0 + ".") }
    }
    if let name = try given.flag("reverse") ? "reverse" : other?.name {
      throw .badRequest("the parameter by.change sets its own order, so it cannot be combined with \(name)")
    }
  }

  /// The flag that selects this kind in the link to the next page, if it needs one.
  var flag: String? {
    switch self {
    case .count: "only.count"
    case .newest: "by.change"
    case .records, .values, .plan: nil
    }
  }
}
