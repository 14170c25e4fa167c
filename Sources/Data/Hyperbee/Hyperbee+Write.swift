import Hypercore

extension Hyperbee {
  /// Decides whether an operation on an existing key is carried out. Receives the stored entry and the one that would
  /// replace it (without a value for a delete). Not called when the key does not exist.
  public typealias Condition = (_ previous: Entry, _ next: Entry) throws -> Bool

  /// Puts a value, nil for "no value", in an append of its own.
  ///
  /// - Returns: whether a block was appended.
  /// - Throws: ``BeeError/invalidBlock(sequence:reason:)`` when the log does not hold a bee. Nothing is written to it
  ///   then.
  @discardableResult
  public func put(_ key: [UInt8], _ value: [UInt8]?, when condition: Condition? = nil) throws -> Bool {
    let batch = try batch()
    return try batch.log.writing {
      let isEffective = try batch.put(key, value, when: condition)
      try batch.flush()
      return isEffective
    }
  }

  /// Deletes a key in an append of its own. Appends nothing for a key that does not exist, except the header of an
  /// empty log.
  ///
  /// - Returns: whether a block was appended.
  @discardableResult
  public func delete(_ key: [UInt8], when condition: Condition? = nil) throws -> Bool {
    let batch = try batch()
    return try batch.log.writing {
      let isEffective = try batch.delete(key, when: condition)
      try batch.flush()
      return isEffective
    }
  }

  /// Begins a batch: operations that are appended, and become visible, together.
  ///
  /// - Throws: ``BeeError/readOnly`` when this instance cannot be written.
  public func batch() throws(BeeError) -> Batch { try Batch(self) }
}
