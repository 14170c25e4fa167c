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

  /// How many more blocks travel before the lines break; nil for any number.
  var blockBudget: Int?

  /// Whether the nodes tell each other where they are. Those of other programs do not.
  var makesOffers = false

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
  ///
  /// - Parameter cores: what it has wanted earlier, to be downloaded instead.
  @discardableResult
  mutating func download(_ i: Int, from others: [Int], cores: [WantedCore]? = nil) throws -> Bool {
    var isNew = false
    for wanted in cores ?? bases[i].wantedCores {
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
          guard blockBudget != 0, let proof = try proof(source, request) else { continue }
          blockBudget? -= 1
          try copy.apply(proof)
          if wanted.role != .writer { downloaded[i] += 1 }
          isNew = true
        }
      }
    }
    return isNew
  }

  /// A node's answer; nil when it continued from a signed state and lacks a part of the tree, or when its head is shorter.
  private func proof(_ source: Hypercore, _ request: ProofRequest) throws -> Proof? {
    do { return try source.proof(for: request) } catch is MerkleError { return nil }
  }

  /// One round of node `i`: downloads, fast-forwards, advances, acknowledges.
  @discardableResult
  mutating func turn(_ i: Int, from others: [Int], acknowledges: Bool = true) throws -> Bool {
    now += pace
    var isNew = false
    if makesOffers {
      var company = Company()
      company.offers = try others.filter { $0 != i }.map { try bases[$0].offer() }
      company.absent = bases.indices.filter { $0 != i && !others.contains($0) }.compactMap { bases[$0].local?.key }
      company.hasPlainPeer = false
      bases[i].hear(company)
      // Offers arrive before any blocks.
      if !bases[i].isFastForwarding { isNew = try bases[i].fastForward(now: now) }
    }
    let before = bases[i].wantedCores
    if try download(i, from: others) { isNew = true }
    if try bases[i].fastForward(now: now) || bases[i].wantedCores != before { isNew = true }
    do { try bases[i].advance() } catch AutobaseError.manifestUnknown { return isNew }
    if acknowledges, bases[i].needsAck(), try bases[i].acknowledge() { isNew = true }
    return isNew
  }

  /// Lets the given nodes exchange everything until none has anything new.
  ///
  /// - Parameter rounds: for nodes that may lack a majority for a change of indexers, and then vote without end.
  mutating func settle(_ nodes: [Int], rounds: Int? = nil) throws {
    for _ in 0..<(rounds ?? 200) {
      var isQuiet = true
      for i in nodes { if try turn(i, from: nodes) { isQuiet = false } }
      if isQuiet { return }
    }
    if rounds == nil { Issue.record("the nodes never came to rest") }
  }
}
