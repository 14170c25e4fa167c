import Registry

/// What a list answers with.
///
/// The parameters have a dot, since any plain word can be a field, and so already is a filter.
enum ListKind: Sendable {
  case records
  /// `only.count`: see ``RecordCount``.
  case count
  /// `only.values=FIELD`: see ``FieldValues``.
  case values(field: String)
  /// `by.change`: see ``NewestRecords``.
  case newest

  static let parameters = ["only.count", "only.values", "by.change"]

  init(_ given: Parameters) throws(Refusal) {
    var named: [ListKind] = given["only.values"].map { [.values(field: $0)] } ?? []
    if try given.flag("only.count") { named.append(.count) }
    if try given.flag("by.change") { named.append(.newest) }
    guard named.count <= 1 else {
      throw .badRequest("only one of \(Self.parameters.joined(separator: ", ")) can be given")
    }
    self = named.first ?? .records
    guard case .newest = self else { return }
    let ranges = RecordSelection.comparisons.dropFirst()
    let other = given.all.first { name, _ in
      name == "index" || ranges.contains { name == $0 || name.hasPrefix($0 + ".") }
    }
    if let name = try given.flag("reverse") ? "reverse" : other?.name {
      throw .badRequest("by.change has an order of its own, so it takes no \(name)")
    }
  }

  /// The parameter that asks for it again, if that has no value.
  var flag: String? {
    switch self {
    case .count: "only.count"
    case .newest: "by.change"
    case .records, .values: nil
    }
  }
}
