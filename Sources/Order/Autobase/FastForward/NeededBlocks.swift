import ByteCoding
import Hypercore

/// Collects the blocks that a reader needs but that are not stored, so that they can be fetched and read again.
struct NeededBlocks: Equatable {
  /// Missing blocks by core; an empty set if only the core's signed head is missing.
  private(set) var missing: [Fixed32: Set<UInt64>] = [:]
  /// The first missing item, as text for people.
  private(set) var wait: String?

  var isEmpty: Bool { missing.isEmpty }

  /// A view core whose signed length is at least `length`; nil, and noted as missing, if there is none.
  mutating func core(
    _ key: Fixed32, _ length: UInt64, _ what: String, in storage: any BaseStorage
  ) throws -> (any ViewStorage)? {
    if let core = try storage.view(key: key), core.signedLog.length >= length { return core }
    note(key, nil, what)
    return nil
  }

  /// The result of `body`, which reads from a core; nil, and noted as missing, if a block is not stored.
  @discardableResult
  mutating func read<R>(_ core: Fixed32, _ what: String, _ body: () throws -> R) throws -> R? {
    do { return try body() } catch LogError.blockNotAvailable(let index, _) {
      note(core, index, what)
      return nil
    }
  }

  /// Adds what another list notes.
  mutating func merge(_ other: NeededBlocks) {
    missing.merge(other.missing) { $0.union($1) }
    wait = wait ?? other.wait
  }

  /// Notes a missing block, or with a nil index the missing head of a core.
  mutating func note(_ core: Fixed32, _ index: UInt64?, _ what: String) {
    if wait == nil {
      wait = (index.map { "block \($0) of" } ?? "the head of") + " \(what) \(core.description.prefix(8))"
    }
    missing[core, default: []].formUnion(index.map { [$0] } ?? [])
  }
}
