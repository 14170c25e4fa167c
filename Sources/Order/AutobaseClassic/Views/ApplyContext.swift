public import ByteCoding

/// Information for an apply call, in addition to its entries.
public struct ApplyContext {
  /// The view to append to. Appended blocks can be read immediately. They are kept if the call returns without an
  /// error.
  public let view: LinearizedView
  /// The entries that the batch's newest entry has seen.
  public let localClock: CausalClock
  /// The prefix clock: all entries of the order up to and including this batch.
  public let globalClock: CausalClock
  /// The input that the batch was written to.
  public let change: Fixed32
  /// The following batches in this step of the update, in order, for applications that can query many at the cost of
  /// one. This is only a forecast: after an error or a change of the order, the next calls may receive other batches.
  public let upcoming: ArraySlice<[CausalNode]>
}

/// Turns one batch of entries into blocks of the view, by appending them to ``ApplyContext/view``.
///
/// Called once for each batch of an input, in the order of the view, with those of its entries that have a value. When
/// the order before the batch changes, the function may be called again for the same batch. It must be deterministic:
/// only the entries and the earlier blocks of the view may determine what it appends. A call may append nothing. When a
/// call throws, its blocks are dropped and the update ends after the previous call.
///
/// Source: docs/reference/formats/autobase-classic.md §7.2.
public typealias ApplyFunction = (_ batch: [CausalNode], _ context: ApplyContext) throws -> Void
