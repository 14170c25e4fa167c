/// Lets the default state of one core take the stored entries of another core, which then borrows them
/// (docs/internals/adr/0057).
extension AreaState {
  /// Takes the first entries of a log that is known to begin with the same blocks.
  ///
  /// - Returns: false, without a change, if the two states cannot share entries.
  func takeEntries(before length: UInt64, from former: AreaState) throws -> Bool {
    guard length > 0, let storage = storage as? any AreaExchange, former !== self, former.context === context,
      try canShare(), try former.canShare()
    else { return false }
    context.touch(self)
    context.touch(former)
    // Former logs that borrow more than the common beginning need copies of the rest.
    for borrower in try former.borrowers() where borrower.borrowedLength > length {
      try borrower.adopt(length..<borrower.borrowedLength, from: former)
    }
    let borrowers = try former.borrowers()
    let ownCount = try blockIndexes(0..<self.length).count
    if try former.blockIndexes(0..<length, limit: ownCount + 1).count > ownCount {
      try exchangeArea(with: former, keeping: length, in: storage)
    } else {
      try merge(0..<length, from: former)
      try storage.deleteEntries(0..<length, in: former.id)
    }
    former.area.dependency = Dependency(area: id, length: length)
    former.area.contiguousLength = 0
    for borrower in borrowers {
      context.touch(borrower)
      borrower.area.dependency?.area = id
    }
    // Later steps of this transaction look for borrowers in the storage.
    for state in borrowers + [self, former] { try state.store() }
    noteFilled(0..<length)
    return true
  }

  /// The default states of other cores that read their first entries from this state.
  func borrowers() throws -> [AreaState] {
    try storage.dependents(of: id).filter { $0.name == nil }.map { try context.state($0.id) }
      .filter { $0.area.dependency?.area == id }
  }

  private func canShare() throws -> Bool {
    try area.name == nil && area.dependency == nil && storage.filedBlocks(in: id).isEmpty
  }

  /// Exchanges the areas of two default states, and moves everything but the first `length` entries of `former` along.
  private func exchangeArea(with former: AreaState, keeping length: UInt64, in storage: any AreaExchange) throws {
    let (small, large) = (id, former.id)
    let ownBorrowers = try storage.dependents(of: small).map { try context.state($0.id) }
    let formerDrafts = try storage.dependents(of: large).filter { $0.name != nil }.map { try context.state($0.id) }
    let wholeLength = max(area.contiguousLength, min(former.area.contiguousLength, length))

    // Both logs may have entries after the common beginning, so those of the former log wait in a third area.
    let formerEnd = length..<max(length, former.length)
    let ownEnd = length..<max(length, self.length)
    let parking = try storage.insertDraft(named: "hypertools/moving", of: area.core, head: .empty, dependency: nil).id
    try storage.copyEntries(formerEnd, from: large, to: parking)
    try storage.deleteEntries(formerEnd, in: large)
    try former.merge(0..<min(length, self.length), from: self)
    try storage.copyEntries(ownEnd, from: small, to: large)
    try storage.deleteEntries(0..<self.length, in: small)
    try storage.copyEntries(formerEnd, from: parking, to: small)
    try storage.deleteArea(parking)
    try exchangeSmallValues(small, large)

    guard let ownCore = try storage.core(area.core), let formerCore = try storage.core(former.area.core) else {
      throw SessionError.storageEmpty
    }
    try storage.exchangeDefaultAreas(of: ownCore, and: formerCore)
    move(to: area.with(id: large, core: area.core))
    former.move(to: former.area.with(id: small, core: former.area.core))
    area.contiguousLength = try storage.firstBlockElsewhere(from: wholeLength, in: large)
    for (states, lender) in [(ownBorrowers, large), (formerDrafts, small)] {
      for state in states {
        context.touch(state)
        state.area.dependency?.area = lender
        try state.store()
      }
    }
  }

  /// Exchanges the user data and the application's tables of two areas.
  private func exchangeSmallValues(_ first: AreaID, _ second: AreaID) throws {
    for key in try storage.userDataKeys(in: first)
      + storage.userDataKeys(in: second).filter({
        try storage.userData($0, in: first) == nil
      })
    {
      let value = try storage.userData(key, in: first)
      try storage.setUserData(key, storage.userData(key, in: second), in: first)
      try storage.setUserData(key, value, in: second)
    }
    let keys = try [first, second].flatMap { try storage.locals(from: [], to: nil, in: $0, limit: .max).map(\.key) }
    for key in Set(keys) {
      let value = try storage.local(key, in: first)
      try storage.setLocal(key, storage.local(key, in: second), in: first)
      try storage.setLocal(key, value, in: second)
    }
  }
}
