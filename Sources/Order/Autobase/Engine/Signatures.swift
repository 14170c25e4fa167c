import ByteCoding
import Hypercore
import HypercoreCrypto

/// The signatures over the views, by the local writer and by all signers of the current system core
/// (docs/reference/formats/autobase.md §8).
struct Signatures {
  /// The signatures that the local writer's newest entry names.
  var own = CheckpointState()
  /// Newer signatures of the local writer, which no entry names yet.
  var ahead: CheckpointState?
  /// Whether the local writer's newest entry names signatures of views that the base has given up since.
  var isLoggedWrong = false
  /// Whether a signer has told signatures that were not tried yet.
  var hasNews = false
  /// The signers, in the order of the system core's manifest.
  private(set) var sources: [CheckpointSource] = []
  /// The local writer's last signatures, by the core that they sign. These signatures need no check,
  /// and an unchanged view is not signed again.
  private var made: [Fixed32: [IndexCheckpoint]] = [:]
  /// The last signatures of each signer that were checked, by the core that they sign, so that none is checked twice.
  private var checked: [Fixed32: [Int: [(value: IndexCheckpoint, isValid: Bool)]]] = [:]
  /// How many earlier signatures are kept beside a new signature. The signature in a signer's log stays in use
  /// while the signer tells newer signatures.
  private static let earlierCount = 3

  /// The number of system blocks that the local writer has signed.
  var signedLength: UInt64 { own.signedLength }

  /// Forgets the local writer's signatures: after a rollback, they may cover blocks that were never stored.
  mutating func dropOwn() {
    own = CheckpointState()
    ahead = nil
    isLoggedWrong = false
    made.removeAll()
  }

  /// Replaces the signers.
  mutating func open(_ signers: [Fixed32]) {
    sources = signers.enumerated().map { position, key in CheckpointSource(key: key, signer: position) }
    made = [:]
    checked = [:]
    ahead = nil
  }

  /// Takes what a signer has told ahead of its log.
  mutating func hear(_ told: CheckpointState, from signer: Fixed32) {
    guard let position = sources.firstIndex(where: { $0.key == signer }) else { return }
    let isNewer = told.signedLength > sources[position].newest.signedLength
    guard isNewer else { return }
    sources[position].told = told
    hasNews = true
  }

  /// Whether a signature of a view is valid for the blocks stored here.
  mutating func accepts(_ value: IndexCheckpoint, of view: View, by signer: Int, isLocal: Bool) throws -> Bool {
    let wasMadeHere = isLocal && made[view.key]?.contains(value) == true
    if wasMadeHere { return true }
    let earlier = checked[view.key]?[signer] ?? []
    if let known = earlier.last(where: { $0.value == value }) { return known.isValid }

    let signers = view.manifest.signers
    guard signers.indices.contains(signer), value.length <= view.length else { return false }
    let treeHash = try view.treeHash(at: value.length)
    let bytes = Signable.core(view.key).bytes(treeHash: treeHash, length: value.length, fork: 0)
    let isValid = verifySignature(value.signature, of: bytes, publicKey: signers[signer].publicKey)
    checked[view.key, default: [:]][signer] = earlier.suffix(Self.earlierCount) + [(value, isValid)]
    return isValid
  }

  /// Notes whether the signatures in a signer's log are about other views than those computed here.
  mutating func note(_ signer: Int, differs: Bool) {
    assert(sources[signer].signer == signer, "The sources are in the order of the signers")
    sources[signer].differs = differs
  }

  /// Signs the first `signed` blocks of a view. The local entry at `length` will carry the signature.
  mutating func sign(
    _ view: View, _ signed: UInt64, _ keyPair: KeyPair, at length: UInt64
  ) throws -> CheckpointState.Mark<IndexCheckpoint> {
    let earlier = made[view.key] ?? []
    if let last = earlier.last, last.length == signed { return CheckpointState.Mark(value: last, length: length) }
    let treeHash = try view.tree(at: signed).hash
    let bytes = Signable.core(view.key).bytes(treeHash: treeHash, length: signed, fork: 0)
    let value = IndexCheckpoint(signature: keyPair.sign(bytes), length: signed)
    made[view.key] = earlier.suffix(Self.earlierCount) + [value]
    return CheckpointState.Mark(value: value, length: length)
  }

  /// Reads the newest entries of signers whose logs have grown.
  ///
  /// - Parameter local: the local writer, whose signatures are in memory; nil to read its log like any other.
  mutating func read(_ readers: ReaderSet, local: Fixed32?) throws {
    for position in sources.indices {
      if sources[position].key == local {
        sources[position].logged = own
        sources[position].told = ahead
        continue
      }
      guard let reader = readers[sources[position].key] else { continue }
      let hasGrown = reader.source.length > sources[position].readLength
      guard hasGrown else { continue }
      do {
        sources[position].logged = try CheckpointState(at: reader.source.length) { try reader.source.message($0) }
        sources[position].readLength = reader.source.length
        sources[position].differs = false
        reader.missingBlock = nil
      } catch is DecodingError {
        // A malformed entry stays malformed: keep the previous state until the log grows again.
        sources[position].readLength = reader.source.length
      } catch LogError.blockNotAvailable(let index, _) {
        // The newest entry, or an entry to which it points, is not stored: keep the previous state until it arrives.
        reader.missingBlock = index
      }
    }
  }

  /// The wait for signatures of a state that were only told so far. Nil if the logs have the signatures of a quorum, or if
  /// the core needed no signature.
  func wait(forLogsToCover info: SystemInfo, of system: View) -> AutobaseStatus.Wait? {
    let isSignedBeyondPrologue = system.fixedLength > (system.manifest.prologue?.length ?? 0)
    guard isSignedBeyondPrologue else { return nil }
    let late = sources.filter { !$0.hasLogged(info) }
    let loggedCount = sources.count - late.count
    let neededCount = Int(clamping: system.manifest.quorum) - loggedCount
    guard neededCount > 0, !late.isEmpty else { return nil }
    return .signatures(from: late.map(\.key), needed: neededCount)
  }

  /// What is missing before a quorum has signed more than it has so far.
  ///
  /// - Parameters:
  ///   - indexedLength: the number of system blocks that could be signed.
  ///   - isNeeded: whether any view other than the system view lacks signatures.
  func wait(for system: View, indexedLength: UInt64, isNeeded: Bool) -> AutobaseStatus.Wait {
    let quorum = Int(clamping: system.manifest.quorum)
    guard quorum > 0, sources.count >= quorum else { return .nothing }
    // The greatest length for which the logs have the signatures of a quorum.
    let quorumLength = sources.map(\.logged.signedLength).sorted(by: >)[quorum - 1]
    let isQuorumAhead = quorumLength > indexedLength
    let lacksSignatures = system.fixedLength < indexedLength && isNeeded
    guard lacksSignatures else { return isQuorumAhead ? .indexing(length: quorumLength) : .nothing }

    let late = sources.filter { source in
      let hasSignedMore = source.newest.signedLength > system.fixedLength
      let isOnSameCore = source.newest.digest?.value == system.key
      return source.differs || !hasSignedMore || !isOnSameCore
    }
    let signedCount = sources.count - late.count
    let neededCount = quorum - signedCount
    if neededCount > 0 { return .signatures(from: late.map(\.key), needed: neededCount) }
    // Enough signers have signed, but their signatures are not put together yet, or do not fit.
    return isQuorumAhead ? .indexing(length: quorumLength) : .signatures(from: sources.map(\.key), needed: quorum)
  }
}
