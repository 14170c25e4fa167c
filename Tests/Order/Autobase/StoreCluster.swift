import CompactEncoding
import Corestore
import Hypercore
import HypercoreCrypto
import JSON
import Testing

@testable import Autobase
@testable import AutobaseOrder

/// Nodes with stores in memory, which exchange their logs by proofs, as replication does.
struct StoreCluster {
  var stores: [Corestore] = []
  var bases: [Autobase] = []
  /// Blocks of view cores that travelled, by node.
  var downloaded: [Int] = []
  var now: UInt64 = 0
  /// How long a turn takes.
  var pace: UInt64 = 10

  var options = Autobase.Options()
  var encryptionKey: Fixed32?

  init() {}

  /// Makes a cluster of nodes with the seeds from 1 to `count`.
  init(_ count: UInt8) throws { for seed in 1...count { try add(seed: seed) } }

  mutating func add(seed: UInt8) throws {
    let store = try Corestore.inMemory(primaryKey: Fixed32([UInt8](repeating: seed, count: 32)))
    stores.append(store)
    bases.append(
      try Autobase(
        store, RecordedApplication(), key: bases.first?.key, encryptionKey: encryptionKey, options: options))
    downloaded.append(0)
  }

  func value(_ value: String) -> [UInt8] { Array("\"\(value)\"".utf8) }

  /// The operation that adds a node's writer.
  func addition(of i: Int, isIndexer: Bool = true) throws -> [UInt8] {
    let value: JSON = ["add": text(try #require(bases[i].local).key), "indexer": .bool(isIndexer)]
    return Array(value.text().utf8)
  }

  func removal(of i: Int) throws -> [UInt8] {
    let value: JSON = ["remove": text(try #require(bases[i].local).key)]
    return Array(value.text().utf8)
  }

  /// Lets node `i` download what it wants from the nodes `others`; returns whether blocks arrived.
  @discardableResult
  mutating func download(_ i: Int, from others: [Int]) throws -> Bool {
    var isNew = false
    for wanted in bases[i].wantedCores {
      for j in others where j != i {
        guard try stores[j].has(key: wanted.key) else { continue }
        let source = try stores[j].get(key: wanted.key)
        if case .view = wanted.role { bases[i].noteRemoteLength(of: wanted.key, source.length) }
        guard wanted.download != .nothing else { continue }
        let copy = try stores[i].get(key: wanted.key)
        guard !source.isFrozen, !copy.isFrozen else { continue }
        if source.length > copy.length {
          let upgrade = ProofRequest(
            upgrade: .init(start: copy.length, length: source.length - copy.length), manifest: copy.manifest == nil)
          guard let proof = try proof(source, upgrade) else { continue }
          try copy.apply(proof)
          isNew = true
        }
        let blocks: [UInt64]
        switch wanted.download {
        case .nothing: blocks = []
        case .head(let ranges): blocks = ranges.flatMap { Array($0.clamped(to: 0..<source.length)) }
        case .everything: blocks = Array(copy.contiguousLength..<copy.length)
        }
        for index in blocks where index < copy.length {
          guard try !copy.has(index), try source.has(index) else { continue }
          let request = ProofRequest(
            block: .init(index: index, nodes: try copy.missingNodes(block: index)))
          guard let proof = try proof(source, request) else { continue }
          try copy.apply(proof)
          if wanted.role != .writer { downloaded[i] += 1 }
          isNew = true
        }
      }
    }
    return isNew
  }

  /// A node's answer; nil when it continued from a signed state and lacks a part of the tree for the proof.
  private func proof(_ source: Hypercore, _ request: ProofRequest) throws -> Proof? {
    do { return try source.proof(for: request) } catch MerkleError.missingNode { return nil }
  }

  /// One round of node `i`: downloads, fast-forwards, advances, acknowledges.
  @discardableResult
  mutating func turn(_ i: Int, from others: [Int], acknowledges: Bool = true) throws -> Bool {
    now += pace
    var isNew = try download(i, from: others)
    if try bases[i].fastForward(now: now) { isNew = true }
    do { try bases[i].advance() } catch AutobaseError.manifestUnknown { return isNew }
    if acknowledges, bases[i].needsAck(), try bases[i].acknowledge() { isNew = true }
    return isNew
  }

  /// Lets the given nodes exchange everything until none has anything new.
  mutating func settle(_ nodes: [Int]) throws {
    for _ in 0..<200 {
      var isQuiet = true
      for i in nodes { if try turn(i, from: nodes) { isQuiet = false } }
      if isQuiet { return }
    }
    Issue.record("the nodes never came to rest")
  }
}
