import HubProtocol
import Models
import Registry

extension SignedRegistry {
  /// The model that a client means by a name: the one that has it, has it in another case, or had it before a move.
  ///
  /// - Parameters:
  ///   - owner: the caller's default owner, which is tried for a name without one.
  ///   - followsMoves: false for requests that take or free the name. For them, an unfinished model counts, too.
  func model(meantBy name: String, owner: String?, followsMoves: Bool) throws -> String? {
    func exists(_ name: String) throws -> Bool { try followsMoves ? isPublished(name) : has(name) }
    guard HubName.isValid(name) else { return try exists(name) ? name : nil }
    let isDataSet = HubName.isDataSet(name)
    func owned() throws -> String? {
      guard let owner, HubName.owner(of: name) == nil else { return nil }
      return try model(
        meantBy: HubName.name(of: "\(owner)/\(HubName.id(of: name))", isDataSet: isDataSet), owner: nil,
        followsMoves: followsMoves)
    }
    // Prefer the caller's own model: any reader can make the node mirror a stranger's model of the same short name.
    if owner != nil, HubName.owner(of: name) == nil, try notes.isMirror(notes.name(like: name) ?? name),
      let own = try owned()
    {
      return own
    }
    func same(_ found: String) -> String? { HubName.isDataSet(found) == isDataSet ? found : nil }
    if try exists(name) { return name }
    // An unfinished model has taken the name, so requests for it must not reach another model.
    if try has(name) { return nil }
    // A match in another letter case wins over a rename, because an upload would go to that model.
    if let found = try notes.name(like: name).flatMap(same), try has(found) { return try exists(found) ? found : nil }
    if followsMoves, let moved = try notes.newName(of: name), !TrashItem.isPlace(moved), try exists(moved) {
      return same(moved)
    }
    return try owned()
  }
}

extension StoreReaderPool {
  /// The error for a client: if a model that it lacks is in the trash, that says so.
  func namingTrash(in error: any Error, _ routes: [HubRoute]) -> any Error {
    for case .model(let name, _) in routes {
      guard let absence = error as? HubError, absence == .noModel(name),
        (try? now { try $0.notes.trash(of: name).contains(where: \.isWholeModel) }) == true
      else { continue }
      return HubError(absence.status, SignedRegistry.inTrash(name), code: absence.code)
    }
    return error
  }

  func model(meantBy name: String, for request: HubRequest, followsMoves: Bool = true) throws -> String {
    do { try read(name) { try $0.require(name) } } catch let error as HubError where error == .noModel(name) {
      return try model(insteadOf: name, for: request, followsMoves: followsMoves)
    }
    return try HubName.owner(of: name) == nil ? model(insteadOf: name, for: request, followsMoves: followsMoves) : name
  }

  /// Resolves a name to the model that the caller means, or throws 404. Call it once the node has caught up.
  func model(insteadOf name: String, for request: HubRequest, followsMoves: Bool = true) throws -> String {
    let owner = request.ownerOfToken
    guard let found = try read(name, "", { try $0.model(meantBy: name, owner: owner, followsMoves: followsMoves) })
    else {
      throw HubError.noModel(name)
    }
    return found
  }
}
