public import HypercoreCrypto

extension StoreContext {
  /// Stores a new core, optionally under a name.
  public func createCore(_ new: NewCore, alias: Alias? = nil) throws -> CoreRecord {
    try write {
      willChange()
      let record = try storage.insertCore(new, area: nil)
      if let alias { try storage.setAlias(alias, core: record.id) }
      forgetOnRollback(try core(record))
      return record
    }
  }

  /// Adds a name to a stored core.
  public func setAlias(_ alias: Alias, core: CoreID) throws {
    try write {
      willChange()
      try storage.setAlias(alias, core: core)
    }
  }

  /// Adds a name to the core of a session.
  public func setAlias(_ alias: Alias, for session: Hypercore) throws { try setAlias(alias, core: session.id) }

  /// Opens a session on the default state of a stored core.
  ///
  /// - Parameter keyPair: signs appends. Without it the session can only read.
  public func openSession(on record: CoreRecord, keyPair: KeyPair?, isReadOnly: Bool) throws -> Hypercore {
    try read {
      Hypercore(
        core: try core(record), state: try defaultState(of: record.id), keyPair: keyPair, isReadOnly: isReadOnly)
    }
  }
}

extension Hypercore {
  /// Stores a manifest or public key that was unknown before.
  public func updateRecord(_ record: CoreRecord) throws {
    try write("write") {
      try core.update {
        $0.manifest = record.manifest
        $0.publicKey = record.publicKey
      }
    }
  }
}
