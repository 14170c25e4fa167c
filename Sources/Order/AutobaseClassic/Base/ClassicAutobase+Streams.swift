public import ByteCoding

extension ClassicAutobase {
  /// The entries of all inputs, newest first. Every base with the same inputs has the same order.
  ///
  /// - Parameters:
  ///   - clock: where the stream begins; ``latest(_:)`` if nil. The stream is empty when the clock names other inputs.
  ///   - includesAcks: whether to include entries without a value.
  public func causalStream(from clock: CausalClock? = nil, includesAcks: Bool = false) throws -> CausalStream {
    CausalStream(
      members, start: try clock ?? latest(), order: options.order, includesAcks: includesAcks, roster: roster,
      derived: derived)
  }
}

extension ClassicAutobase {
  /// Reads one entry of an input.
  ///
  /// - Throws: ``ClassicError``.
  public func node(_ key: Fixed32, _ seq: UInt64) throws -> InputNode {
    guard let input = member(key), let column = roster.index(of: key) else { throw ClassicError.notAnInput(key) }
    guard seq < input.length else {
      throw ClassicError.unavailable(key: key, seq: seq, length: input.length)
    }
    var cursor = InputCursor(input, column: column, roster: roster, direction: .forward, derived: derived)
    return try cursor.head(at: seq).node(roster, column)
  }
}

extension Head {
  func node(_ roster: Roster, _ column: Int) -> InputNode {
    InputNode(key: roster.keys[column], seq: seq, value: value, batch: batch, clock: clock.clock(roster))
  }
}

extension ClassicAutobase {
  /// The entries of all inputs, oldest first: an entry never comes before one that it depends on.
  public func readStream(_ options: ReadStream.Options = .init()) -> ReadStream { ReadStream(self, options) }

  /// The causal stream as a sequence for `for try await`.
  ///
  /// - Parameter onMissing: fetches missing entries. Without it, a missing entry ends the sequence with an error.
  public func causalSequence(
    from clock: CausalClock? = nil, includesAcks: Bool = false, onMissing: MissingEntryHook? = nil
  ) -> CausalSequence {
    CausalSequence(base: self, clock: clock, includesAcks: includesAcks, onMissing: onMissing)
  }

  /// The read stream as a sequence for `for try await`, with hooks.
  ///
  /// - Parameters:
  ///   - map: converts each entry to an element.
  ///   - onResolve: called with an entry that depends on logs which are not inputs. It adds them and returns true, or
  ///     returns false to receive the entry as it is.
  ///   - onWait: called with each element after it was returned, before the next one is read. It may add inputs.
  ///   - onMissing: fetches missing entries. Without it, the sequence waits until the base changes.
  public func readSequence<Element>(
    _ options: ReadStream.Options = .init(), map: @escaping (InputNode) throws -> Element,
    onResolve: ((InputNode) async throws -> Bool)? = nil, onWait: ((Element) async throws -> Void)? = nil,
    onMissing: MissingEntryHook? = nil
  ) -> ReadSequence<Element> {
    ReadSequence(
      base: self, options: options, map: map, onResolve: onResolve, onWait: onWait, onMissing: onMissing)
  }

  /// The read stream as a sequence of entries, with hooks.
  public func readSequence(
    _ options: ReadStream.Options = .init(), onResolve: ((InputNode) async throws -> Bool)? = nil,
    onWait: ((InputNode) async throws -> Void)? = nil, onMissing: MissingEntryHook? = nil
  ) -> ReadSequence<InputNode> {
    readSequence(options, map: { $0 }, onResolve: onResolve, onWait: onWait, onMissing: onMissing)
  }
}
