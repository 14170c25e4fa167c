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

  /// The model in the trash that the caller would mean by a name, if that model were back.
  fileprivate func deletedModel(meantBy name: String, for request: HubRequest) throws -> TrashItem? {
    var names = [name]
    if HubName.isValid(name), HubName.owner(of: name) == nil, let owner = request.ownerOfToken {
      names.append(HubName.name(of: "\(owner)/\(HubName.id(of: name))", isDataSet: HubName.isDataSet(name)))
    }
    let models = try notes.trash().filter { $0.isWholeModel && request.maySee($0.name) }
    for name in names {
      let place = try request.maySee(name) ? notes.newName(of: name) : nil
      let found =
        models.first { $0.name == name } ?? models.first { $0.name.lowercased() == name.lowercased() }
        ?? models.first { $0.place == place }
      if let found, HubName.isDataSet(found.name) == HubName.isDataSet(name) { return found }
    }
    return nil
  }
}

extension StoreReaderPool {
  /// The error for a client: if a model that it lacks is in the trash, that says so.
  func namingTrash(in error: any Error, _ routes: [HubRoute], for request: HubRequest) -> any Error {
    for case .model(let name, _) in routes {
      guard let absence = error as? HubError, absence == .noModel(name),
        let address = try? now({ registry in
          try registry.deletedModel(meantBy: name, for: request).map { try registry.address(ofModel: $0) }
        })
      else { continue }
      return HubError.inTrash(address, code: absence.code)
    }
    return error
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
