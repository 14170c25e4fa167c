extension HyperDB {
  /// Runs `body` with a transaction, and writes all its changes in one append when `body` returns. When it throws, nothing
  /// is written.
  ///
  /// ```swift
  /// try database.write { try $0.insert("@app/note", ["id": 1, "text": "Milk"]) }
  /// ```
  ///
  /// - Throws: the error of `body`, and ``DatabaseError/changed`` when another writer has changed the log meanwhile.
  public func write<R>(_ body: (HyperDB) throws -> R) throws -> R {
    update()
    let transaction = try transaction()
    defer { transaction.close() }
    let result = try body(transaction)
    try transaction.flush()
    return result
  }
}
