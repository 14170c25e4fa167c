import HubProtocol
import Models
import Registry

extension SignedRegistry {
  /// The model that a client means by a name: the one that has it, has it in another case, or had it before a move.
  ///
  /// - Parameters:
  ///   - owner: the caller's default owner, which is tried for a name without one.
  ///   - followsMoves: false for requests that take or free the name. For them, an unfinished model counts, too.
  ///   - isVisible: the names that the caller may see. All others count as never used, also as former names.
  func model(
    meantBy name: String, owner: String?, followsMoves: Bool, among isVisible: (String) -> Bool = { _ in true }
  ) throws -> String? {
    func isTaken(_ name: String) throws -> Bool { try isVisible(name) && has(name) }
    func exists(_ name: String) throws -> Bool {
      try followsMoves ? isVisible(name) && isPublished(name) : isTaken(name)
    }
    guard HubName.isValid(name) else { return try exists(name) ? name : nil }
    let isDataSet = HubName.isDataSet(name)
    func owned() throws -> String? {
      guard let owner, HubName.owner(of: name) == nil else { return nil }
      return try model(
        meantBy: HubName.name(of: "\(owner)/\(HubName.id(of: name))", isDataSet: isDataSet), owner: nil,
        followsMoves: followsMoves, among: isVisible)
    }
    // Prefer the caller's own model: any reader can make the node mirror a stranger's model of the same short name.
    if owner != nil, HubName.owner(of: name) == nil,
      try notes.isMirror(notes.name(like: name, among: isVisible) ?? name),
      let own = try owned()
    {
      return own
    }
    func same(_ found: String) -> String? { HubName.isDataSet(found) == isDataSet ? found : nil }
    if try exists(name) { return name }
    // An unfinished model has taken the name, so requests for it must not reach another model.
    if try isTaken(name) { return nil }
    // A match in another letter case wins over a rename, because an upload would go to that model.
    if let found = try notes.name(like: name, among: isVisible).flatMap(same), try has(found) {
      return try exists(found) ? found : nil
    }
    if followsMoves, isVisible(name), let moved = try notes.newName(of: name), !TrashItem.isPlace(moved),
      try exists(moved)
    {
      return same(moved)
    }
    return try owned()
  }

  /// The model that the caller of a request means by a name, among those that it may see.
  func model(meantBy name: String, for request: HubRequest, followsMoves: Bool = true) throws -> String? {
    try model(meantBy: name, owner: request.ownerOfToken, followsMoves: followsMoves, among: request.maySee)
  }
}

extension StoreReaderPool {
  /// The error for a client: if a model that it lacks is in the trash, that says so.
  func namingTrash(in error: any Error, _ routes: [HubRoute], for request: HubRequest) -> any Error {
    for case .model(let name, _) in routes {
      // The error for a missing revision quotes the trash of the model's former names.
      if let absence = error as? HubError, absence.code == "RevisionNotFound", !absence.text.hasPrefix(name + "@"),
        hasHiddenFormerName(name, for: request)
      {
        return HubError.noRevision("\(name) has no such branch, tag or version")
      }
      guard let absence = error as? HubError, absence == .noModel(name), request.maySee(name),
        (try? now { try $0.notes.trash(of: name).contains(where: \.isWholeModel) }) == true
      else { continue }
      return HubError.inTrash(name, code: absence.code)
    }
    return error
  }

  /// Whether the model that a request means once had a name that the caller may not see; true if that cannot be read.
  private func hasHiddenFormerName(_ name: String, for request: HubRequest) -> Bool {
    guard request.isLimited else { return false }
    let formerNames = try? now { try $0.model(meantBy: name, for: request).map($0.notes.formerNames) ?? [] }
    return formerNames?.allSatisfy(request.maySee) != true
  }

  func model(meantBy name: String, for request: HubRequest, followsMoves: Bool = true) throws -> String {
    guard request.maySee(name) else { return try model(insteadOf: name, for: request, followsMoves: followsMoves) }
    do { try read(name) { try $0.require(name) } } catch let error as HubError where error == .noModel(name) {
      return try model(insteadOf: name, for: request, followsMoves: followsMoves)
    }
    return try HubName.owner(of: name) == nil ? model(insteadOf: name, for: request, followsMoves: followsMoves) : name
  }

  /// Resolves a name to the model that the caller means, or throws 404. Call it once the node has caught up, or for a name
  /// that the caller may not see.
  func model(insteadOf name: String, for request: HubRequest, followsMoves: Bool = true) throws -> String {
    let found = try read(name, "") { registry in
      let found = try registry.model(meantBy: name, for: request, followsMoves: followsMoves)
      // A name without an owner is hidden, but may mean the caller's new model. This error lets the node catch up.
      if found == nil, !request.maySee(name) { throw HubError.noModel(name) }
      return found
    }
    guard let found else { throw HubError.noModel(name) }
    return found
  }
}
