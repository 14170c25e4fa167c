import ByteCoding
import Hypercore
import HypercoreCrypto

/// The signatures over the views, by the local writer and by all signers of the current system core
/// (docs/reference/formats/autobase.md §8).
struct Signatures {
  /// The signatures that the local writer's newest block names.
  var own = CheckpointState()
  /// Newer signatures of the local writer, which no block names yet.
  var ahead: CheckpointState?
  /// Whether that block names signatures of views that the base has given up since.
  var isLoggedWrong = false
  /// Whether a signer has told signatures that were not tried yet.
  var hasNews = false
  private(set) var sources: [CheckpointSource] = []
  /// The local writer's last signatures, by the core that they sign. They need no check, and an unchanged view is not signed again.
  private var made: [Fixed32: [IndexCheckpoint]] = [:]
  /// The last signatures of each signer that were checked, by the core that they sign, so that none is checked twice.
  private var checked: [Fixed32: [Int: [(value: IndexCheckpoint, isValid: Bool)]]] = [:]
  /// How many earlier signatures are kept beside a new one. That in a signer's log stays in use while it tells newer ones.
  private static let earlierCount = 3

  /// Number of system blocks that the local writer has signed.
  var signedLength: UInt64 { own.signedLength }

  /// Forgets the local writer's signatures: after a rollback, they may cover blocks that were never stored.
  mutating func dropOwn() {
    (own, ahead, isLoggedWrong) = (CheckpointState(), nil, false)
    made.removeAll()
  }

  /// Replaces the signers.
  mutating func open(_ signers: [Fixed32]) {
    sources = signers.enumerated().map { CheckpointSource(key: $1, signer: $0) }
    (made, checked) = ([:], [:])
    ahead = nil
  }

  /// Takes what a signer has told ahead of its log.
  mutating func hear(_ told: CheckpointState, from signer: Fixed32) {
    guard let i = sources.firstIndex(where: { $0.key == signer }),
      told.signedLength > sources[i].newest.signedLength
    else { return }
    (sources[i].told, hasNews) = (told, true)
  }

  /// Whether a signature of a view is valid for the blocks stored here.
  mutating func accepts(_ value: IndexCheckpoint, of view: View, by signer: Int, isLocal: Bool) throws -> Bool {
    if isLocal, made[view.key]?.contains(value) == true { return true }
    let earlier = checked[view.key]?[signer] ?? []
    if let known = earlier.last(where: { $0.value == value }) { return known.isValid }
    let signers = view.manifest.signers
    guard signers.indices.contains(signer), value.length <= view.length else { return false }
    let bytes = Signable.core(view.key).bytes(
      treeHash: try view.treeHash(at: value.length), length: value.length, fork: 0)
    let isValid = verifySignature(value.signature, of: bytes, publicKey: signers[signer].publicKey)
    checked[view.key, default: [:]][signer] = earlier.suffix(Self.earlierCount) + [(value, isValid)]
    return isValid
  }

  mutating func note(_ signer: Int, differs: Bool) { sources[signer].differs = differs }

  /// Signs the first `signed` blocks of a view. The local block at `length` will carry the signature.
  mutating func sign(
    _ view: View, _ signed: UInt64, _ keyPair: KeyPair, at length: UInt64
  ) throws -> CheckpointState.Mark<IndexCheckpoint> {
    let earlier = made[view.key] ?? []
    if let last = earlier.last, last.length == signed { return CheckpointState.Mark(value: last, length: length) }
    let bytes = Signable.core(view.key).bytes(treeHash: try view.tree(at: signed).hash, length: signed, fork: 0)
    let value = IndexCheckpoint(signature: keyPair.sign(bytes), length: signed)
    made[view.key] = earlier.suffix(Self.earlierCount) + [value]
    return CheckpointState.Mark(value: value, length: length)
  }

  /// Reads the newest blocks of signers whose logs have grown.
  ///
  /// - Parameter local: the local writer, whose signatures are in memory; nil to read its log like any other.
  mutating func read(_ readers: ReaderSet, local: Fixed32?) throws {
    for i in sources.indices {
      if sources[i].key == local {
        (sources[i].logged, sources[i].told) = (own, ahead)
        continue
      }
      guard let reader = readers[sources[i].key], reader.source.length > sources[i].readLength else { continue }
      do {
        sources[i].logged = try CheckpointState(at: reader.source.length) { try reader.source.message($0) }
        (sources[i].readLength, sources[i].differs) = (reader.source.length, false)
        reader.missingBlock = nil
      } catch is DecodingError {
        sources[i].readLength = reader.source.length
      } catch LogError.blockNotAvailable(let index, _) {
        // A block that the newest one points to is missing: keep the previous state.
        reader.missingBlock = index
      }
    }
  }

  /// The signatures of a state that were only told so far; nil if the logs have those of a quorum, or the core needed none.
  func wait(forLogsToCover info: SystemInfo, of system: View) -> AutobaseStatus.Wait? {
    guard system.fixedLength > system.manifest.prologue?.length ?? 0 else { return nil }
    let late = sources.filter { !$0.hasLogged(info) }
    let needed = Int(clamping: system.manifest.quorum) - (sources.count - late.count)
    return needed > 0 && !late.isEmpty ? .signatures(from: late.map(\.key), needed: needed) : nil
  }

  /// What is missing before a quorum has signed more than it has so far.
  ///
  /// - Parameters:
  ///   - indexedLength: number of system blocks that could be signed.
  ///   - isNeeded: whether any view other than the system view lacks signatures.
  func wait(for system: View, indexedLength: UInt64, isNeeded: Bool) -> AutobaseStatus.Wait {
    let quorum = Int(clamping: system.manifest.quorum)
    guard quorum > 0, sources.count >= quorum else { return .nothing }
    let next = sources.map(\.logged.signedLength).sorted(by: >)[quorum - 1]
    guard system.fixedLength < indexedLength, isNeeded else {
      return next > indexedLength ? .indexing(length: next) : .nothing
    }
    let late = sources.filter {
      $0.differs || $0.newest.signedLength <= system.fixedLength || $0.newest.digest?.value != system.key
    }
    let needed = quorum - (sources.count - late.count)
    if needed > 0 { return .signatures(from: late.map(\.key), needed: needed) }
    // Enough have signed, but their signatures are not put together yet, or do not fit.
    return next > indexedLength ? .indexing(length: next) : .signatures(from: sources.map(\.key), needed: quorum)
  }
}
