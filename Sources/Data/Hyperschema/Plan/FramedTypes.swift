import ByteCoding

/// The types whose values can hold a framed versioned type. No published source says where its frames stand.
struct FramedTypes: Sendable {
  private var framed: [ExactText: String] = [:]

  init(_ types: [TypeDefinition], _ table: TypeTable) {
    // A compact struct has no frame in any case.
    var rest = types.filter { $0.isFramed == true && !table.versions(of: $0.fullName).allSatisfy(\.compact) }
      .map { (name: $0.fullName, cause: $0.fullName) }
    guard !rest.isEmpty else { return }
    var users: [ExactText: [String]] = [:]
    for type in types {
      for part in type.parts { users[ExactText(part), default: []].append(type.fullName) }
    }
    while let (name, cause) = rest.popLast() {
      guard framed[ExactText(name)] == nil else { continue }
      framed[ExactText(name)] = cause
      for user in users[ExactText(name)] ?? [] { rest.append((user, cause)) }
    }
  }

  /// The name of a framed versioned type that a type is or contains.
  subscript(name: String) -> String? { framed.isEmpty ? nil : framed[ExactText(name)] }
}
