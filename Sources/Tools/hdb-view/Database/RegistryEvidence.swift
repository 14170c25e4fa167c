import CompactEncoding
import HyperDB
import Hyperbee
import Hypercore
import IndexEncoder
import Registry

/// Tells a registry, which stores no definition, from the database of another program.
///
/// The bytes of a record say little: other schemas decode by accident. So a record counts only if it decodes as a model to its
/// last byte, and the tree has the very keys by which a registry indexes that model. A note of our nodes counts as well.
struct RegistryEvidence {
  private let bee: Hyperbee
  private let schema = RegistrySpecification.database

  init(_ log: any ReadableLog) { bee = Hyperbee(log) }

  /// Nil while the tree is empty, or its newest block is missing. Every read needs that one.
  ///
  /// - Parameter isVouchedFor: whether a node takes the view for its own. Then no other block is fetched.
  func verdict(isVouchedFor: Bool) throws -> Bool? {
    guard bee.version > 1, let newest = try stored({ try bee.get(sequence: bee.version - 1) }) else { return nil }
    if isNote(newest) { return true }
    let isDeletion = newest.value == nil && newest.key.first == 0
    let isPlausible = isDeletion || model(newest) != nil
    if isVouchedFor, isPlausible { return true }
    // A reader's copy has only the blocks that its reads have needed.
    return try stored { try sample(newest).map(isConclusive) ?? false } ?? isPlausible
  }

  private func stored<R>(_ read: () throws -> R) throws -> R? {
    do { return try read() } catch LogError.blockNotAvailable { return nil }
  }

  /// The newest record, or the first one, or else one that was deleted.
  private func sample(_ newest: Hyperbee.Entry) throws -> Hyperbee.Entry? {
    if model(newest) != nil { return newest }
    if let first = try bee.peek() { return first }
    return try (1..<min(bee.version, 5)).map { try bee.get(sequence: $0) }.first { model($0) != nil || isNote($0) }
  }

  private func isConclusive(_ entry: Hyperbee.Entry) throws -> Bool {
    guard let model = model(entry) else { return isNote(entry) }
    let tree = try bee.get(entry.key) == nil ? bee.at(entry.sequence + 1) : bee
    return try ["@registry/entry-by-drive-key", "@registry/entry-by-type"].allSatisfy {
      try tree.peek(schema.keys(of: $0, .exactly(model))) != nil
    }
  }

  private func model(_ entry: Hyperbee.Entry) -> Value? {
    guard let value = entry.value, (try? schema.record(key: entry.key, value: value.dropLast())) == nil else {
      return Optional.none
    }
    return (try? schema.record(key: entry.key, value: value))?.record
  }

  private func isNote(_ entry: Hyperbee.Entry) -> Bool {
    entry.key.count > 5 && entry.key[0] == DatabaseView.notePrefix
      && entry.key[1...4].allSatisfy { UInt8(ascii: "a")...UInt8(ascii: "z") ~= $0 }
  }
}
