import Hypercore

extension Autobase {
  /// Appends values, and brings the views up to date, in one transaction. An empty list appends nothing.
  ///
  /// - Parameter isAtomic: whether the values form one atomic batch instead of separate nodes.
  /// - Returns: the new length of the local log.
  /// - Throws: ``AutobaseError/notWritable``, ``AutobaseError/emptyValue``; see ``advance()``.
  @discardableResult
  public func append(_ values: [[UInt8]], isAtomic: Bool = true) throws -> UInt64 {
    try append(queued: values.map { Queued(value: $0, isSeparate: !isAtomic) })
  }

  /// Appends one atomic batch whose entries have trailers. An entry without a value is a vote.
  @discardableResult
  package func append(_ values: [[UInt8]?], trailers: [[UInt8]]) throws -> UInt64 {
    try append(queued: zip(values, trailers).map { Queued(value: $0, trailer: $1) })
  }

  private func append(queued: [Queued]) throws -> UInt64 {
    guard !queued.isEmpty else { return local?.length ?? 0 }
    for item in queued where item.value?.isEmpty == true { throw AutobaseError.emptyValue }
    return try change {
      guard isWritable else { throw AutobaseError.notWritable }
      put(queued)
      try advanceUntilIdle()
      return local?.length ?? 0
    }
  }

  /// Appends one value: see ``append(_:isAtomic:)``.
  @discardableResult
  public func append(_ value: [UInt8]) throws -> UInt64 { try append([value]) }

  /// Appends a node without a value, which is a vote.
  @discardableResult
  public func appendAck() throws -> UInt64 {
    try change {
      try enqueueAck()
      try advanceUntilIdle()
      return local?.length ?? 0
    }
  }

  /// Queues a value for the next ``advance()``, which appends all queued values as one atomic batch.
  ///
  /// - Parameter isOptimistic: whether to write the value even if the local writer is not a member. It then counts
  ///   only if `apply` accepts it.
  /// - Returns: the length that the local log will have with this value.
  @discardableResult
  public func enqueue(_ value: [UInt8], isOptimistic: Bool = false) throws(AutobaseError) -> UInt64 {
    guard !value.isEmpty else { throw .emptyValue }
    guard let ownLog, isWritable || isOptimistic && !isRecovering else { throw .notWritable }
    put([Queued(value: value, isOptimistic: isOptimistic)])
    return ownLog.length + UInt64(queue.count)
  }

  /// Queues a node without a value, unless the queue already holds something.
  ///
  /// - Returns: the length that the local log will have with the queue.
  @discardableResult
  public func enqueueAck() throws(AutobaseError) -> UInt64 {
    guard let ownLog, isWritable || isIndexer && !isRecovering && !ownLog.hasConflict else { throw .notWritable }
    if queue.isEmpty { queue.append(Queued(value: nil)) }
    return ownLog.length + UInt64(queue.count)
  }

  /// Adds values to the queue. They replace a queued ack, because they are votes too.
  private func put(_ values: [Queued]) {
    if let last = queue.last, last.value == nil, last.trailer.isEmpty { queue.removeLast() }
    queue += values
  }
}
