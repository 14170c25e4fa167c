import ByteCoding
import Hypercore
import HypercoreCrypto

/// The signatures over the views, by the local writer and by all signers of the current system core
/// (docs/formats/autobase.md §8).
struct Signatures {
  /// The signatures that the local writer's newest block names.
  var own = CheckpointState()
  /// Newer signatures of the local writer, which no block names yet.
  var ahead: CheckpointState?
  /// Whether a signer has told signatures that were not tried yet.
  var hasNews = false
  private(set) var sources: [CheckpointSource] = []
  /// The newest signature of each view by name, with its core: an unchanged view is not signed again.
  private var newest: [ExactText: (key: Fixed32, value: IndexCheckpoint)] = [:]
  /// The newest valid signature of each other signer, by the core that it signs, so that none is checked twice.
  private var accepted: [Fixed32: [Int: IndexCheckpoint]] = [:]

  /// Number of system blocks that the local writer has signed.
  var signedLength: UInt64 { own.signedLength }

  /// Forgets the local writer's signatures: after a rollback, they may cover blocks that were never stored.
  mutating func dropOwn() {
    (own, ahead) = (CheckpointState(), nil)
    newest.removeAll()
  }

  /// Replaces the signers.
  mutating func open(_ signers: [Fixed32]) {
    sources = signers.enumerated().map { CheckpointSource(key: $1, signer: $0) }
    accepted.removeAll()
    ahead = nil
  }

  /// Takes what a signer has told ahead of its log.
  mutating func hear(_ told: CheckpointState, from signer: Fixed32) {
    guard let i = sources.firstIndex(where: { $0.key == signer }),
      told.signedLength > max(sources[i].signedLength, sources[i].told?.signedLength ?? 0)
    else { return }
    (sources[i].told, hasNews) = (told, true)
  }

  /// Whether another signer's signature of a view is valid for `tree`, which is made of the blocks stored here.
  mutating func accepts(
    _ value: IndexCheckpoint, of view: View, _ tree: @autoclosure () throws -> MerkleTree, by source: CheckpointSource
  ) throws -> Bool {
    if accepted[view.key]?[source.signer] == value { return true }
    let signers = view.manifest.signers
    guard signers.indices.contains(source.signer) else { return false }
    let bytes = Signable.core(view.key).bytes(treeHash: try tree().hash, length: value.length, fork: 0)
    guard verifySignature(value.signature, of: bytes, publicKey: signers[source.signer].publicKey) else { return false }
    accepted[view.key, default: [:]][source.signer] = value
    return true
  }

  /// Signs the first `signed` blocks of a view. The local block at `length` will carry the signature.
  mutating func sign(
    _ view: View, _ signed: UInt64, _ keyPair: KeyPair, at length: UInt64
  ) throws -> CheckpointState.Mark<IndexCheckpoint> {
    if let last = newest[view.name], last.key == view.key, last.value.length == signed {
      return CheckpointState.Mark(value: last.value, length: length)
    }
    let bytes = Signable.core(view.key).bytes(treeHash: try view.tree(at: signed).hash, length: signed, fork: 0)
    let value = IndexCheckpoint(signature: keyPair.sign(bytes), length: signed)
    newest[view.name] = (view.key, value)
    return CheckpointState.Mark(value: value, length: length)
  }

  /// Reads the newest blocks of signers whose logs have grown.
  ///
  /// - Parameter local: the local writer, whose signatures are in memory; nil to read its log like any other.
  mutating func read(_ readers: ReaderSet, local: Fixed32?, indexedLength: UInt64) throws {
    try readLogs(readers, local: local)
    for (i, source) in sources.enumerated() {
      // A message can overtake the votes that lead there, and must not hide what the log offers meanwhile.
      let useful = { (told: CheckpointState) in
        source.logged.signedLength < told.signedLength && told.signedLength <= indexedLength
      }
      sources[i].state = source.told.flatMap { useful($0) ? $0 : nil } ?? source.logged
    }
  }

  private mutating func readLogs(_ readers: ReaderSet, local: Fixed32?) throws {
    for i in sources.indices {
      if sources[i].key == local {
        (sources[i].logged, sources[i].told) = (own, ahead)
        continue
      }
      guard let reader = readers[sources[i].key], reader.source.length > sources[i].readLength else { continue }
      do {
        sources[i].logged = try CheckpointState(at: reader.source.length) { try reader.source.message($0) }
        sources[i].readLength = reader.source.length
        reader.missingBlock = nil
      } catch is DecodingError {
        sources[i].readLength = reader.source.length
      } catch LogError.blockNotAvailable(let index, _) {
        // A block that the newest one points to is missing: keep the previous state.
        reader.missingBlock = index
      }
    }
  }

  /// The quorum of signers that have signed the most blocks, and the system length that all of them have signed.
  func quorum(of system: View) -> (sources: [CheckpointSource], length: UInt64)? {
    let quorum = Int(clamping: system.manifest.quorum)
    guard quorum > 0, sources.count >= quorum else { return nil }
    let sorted = sources.enumerated().sorted { a, b in
      (a.element.signedLength, a.offset) < (b.element.signedLength, b.offset)
    }
    let chosen = sorted.suffix(quorum).map { $0.element }
    return (chosen, chosen[0].signedLength)
  }

  /// The signatures of a state that were only told so far; nil if the logs have those of a quorum, or the core needed none.
  func wait(forLogsToCover info: SystemInfo, of system: View) -> AutobaseStatus.Wait? {
    guard system.signedLength > system.manifest.prologue?.length ?? 0 else { return nil }
    let late = sources.filter { !$0.logged.covers(info) }
    let needed = Int(clamping: system.manifest.quorum) - (sources.count - late.count)
    return needed > 0 && !late.isEmpty ? .signatures(from: late.map(\.key), needed: needed) : nil
  }

  /// What is missing before a quorum has signed more than it has so far.
  ///
  /// - Parameters:
  ///   - indexedLength: number of system blocks that could be signed.
  ///   - isNeeded: whether any view other than the system view lacks signatures.
  func wait(for system: View, indexedLength: UInt64, isNeeded: Bool) -> AutobaseStatus.Wait {
    let chosen = quorum(of: system)
    if system.signedLength < indexedLength, isNeeded {
      let late = sources.filter { $0.signedLength <= system.signedLength || $0.state.digest?.value != system.key }
      let needed = Int(clamping: system.manifest.quorum) - (sources.count - late.count)
      if needed > 0 { return .signatures(from: late.map { $0.key }, needed: needed) }
      // Only the signers with the longest signatures count, so one that is ahead on another core holds up the others.
      let elsewhere = chosen?.sources.filter { $0.state.digest?.value != system.key } ?? []
      if !elsewhere.isEmpty { return .signatures(from: elsewhere.map { $0.key }, needed: elsewhere.count) }
    }
    if let next = chosen?.length, next > indexedLength { return .indexing(length: next) }
    return .nothing
  }
}
