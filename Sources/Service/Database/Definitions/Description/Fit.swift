extension Definition {
  /// How a description that a node is started with relates to the database in its store.
  package enum Fit {
    case same
    /// A service names the same description at each start, also after another node has changed the schema.
    case earlier
    case otherDatabase
    case otherSchema
  }

  /// - Parameter wanted: the first definition that the description gives.
  package func fit(of other: Description, founding wanted: Definition) -> Fit {
    guard wanted.hash != hash else { return .same }
    if isRegistry, wanted.isRegistry { return .earlier }
    guard !isRegistry, !wanted.isRegistry, name == wanted.name else { return .otherDatabase }
    if (try? Definition(other, after: self))?.meansTheSame(as: self) == true { return .same }
    // The present description does not tell what a dropped collection looked like.
    guard droppedCollections.isEmpty else { return .earlier }
    guard version > 1, let present = try? Description(description, name: ""),
      (try? Definition(present, after: wanted)) != nil
    else { return .otherSchema }
    return .earlier
  }
}
