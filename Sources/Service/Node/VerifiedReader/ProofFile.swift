import Autobase
package import ByteCoding
import Corestore
package import Hypercore
import HypercoreCrypto
package import RegistryNode

/// A signed view as far as one question needs it, with all that ties it to the key of its registry
/// (docs/reference/formats/chain.md).
package struct ProofFile {
  /// The texts are the name of the proof.
  package enum Failure: Error {
    /// The node that is to make a proof has none from the registry's key to its state.
    case noChain
    /// The base is encrypted, or has several views.
    case unprovable
    case noProof(String), laterVersion(String), damaged(String)
    case foreign(String, base: Fixed32)
    case otherQuestion(String)
  }

  private static let magic = Array("hypertools proof 1\n".utf8)
  package static let maximumByteCount = 64 << 20

  package let key: Fixed32
  /// Whoever reads from it chooses the blocks of the proof.
  package let log: NotedLog
  private let offer: Offer
  private let excerpt: (Set<UInt64>) throws -> Excerpt?

  private init(
    _ links: [[UInt8]], _ state: SignedState, _ log: (any ReadableLog)?,
    _ excerpt: @escaping (Set<UInt64>) throws -> Excerpt?
  ) {
    var offer = Offer()
    (offer.links, offer.state) = (links, state.head.encoded())
    let view = state.info.views.first
    (self.offer, self.excerpt, key) = (offer, excerpt, view?.key ?? Fixed32())
    self.log = NotedLog(log ?? MemoryLog(), length: view?.length ?? 0)
  }

  /// Begins a proof with what nodes have.
  package init(_ registry: RemoteRegistry) throws {
    let found = try registry.find()
    guard found.state.encryption == nil, found.state.info.views.count <= 1 else { throw Failure.unprovable }
    let view = try registry.view(of: found)
    self.init(try registry.chain(to: found).map(\.bytes), found.state, view?.log()) { try view?.excerpt($0) }
  }

  /// Begins a proof with what the store of a node has. Call it while reading.
  package init(_ node: RegistryNode) throws {
    let offer = try node.base.offer()
    var none: WriterLogs?
    guard let state = (try? Excerpt(decoding: offer.state)).flatMap(SignedState.init),
      try Anchor.base(node.base.key).trail(offer.checkedLinks, [], &none)[state.head.key] != nil
    else { throw Failure.noChain }
    let log = try state.info.views.first.map { try node.store.get(key: $0.key, isReadOnly: true) }
    self.init(offer.links, state, log) { indexes in try log.map { try Excerpt(of: $0, blocks: indexes) } }
  }

  /// Reads a proof, and checks it against the key.
  package init(_ bytes: [UInt8], name: String, base: Fixed32, checkpoint: Fixed32?) throws {
    guard bytes.starts(with: Self.magic) else {
      let isOther = bytes.starts(with: Self.magic.dropLast(2)) && bytes.dropFirst(Self.magic.count - 1).first == 10
      throw isOther ? Failure.laterVersion(name) : .noProof(name)
    }
    let rest = Array(bytes[Self.magic.count...])
    var (reader, none) = (Reader(rest.span.bytes), WriterLogs?.none)
    guard let offer: Offer = try? reader.value(),
      let state = (try? Excerpt(decoding: offer.state)).flatMap(SignedState.init),
      case let view = try? reader.value(Excerpt.self), reader.remaining == 0, view?.key == state.info.views.first?.key,
      view?.length ?? 0 >= state.info.views.first?.length ?? 0
    else { throw Failure.damaged(name) }
    let anchor = checkpoint.map(Anchor.checkpoint) ?? .base(base)
    guard try anchor.trail(offer.checkedLinks, [state.head], &none)[state.head.key] != nil,
      checkpoint == nil || state.isOf(base)
    else { throw Failure.foreign(name, base: base) }
    self.init(offer.links, state, view) { _ in view }
    log.onLack = { Failure.otherQuestion(name) }
  }

  package func bytes() throws -> [UInt8] { try Self.magic + offer.encoded() + (excerpt(log.indexes)?.encoded() ?? []) }
}
