import Autobase
package import ByteCoding
import Corestore
package import Hypercore
import HypercoreCrypto
import Registry
package import RegistryNode
import ToolKit
package import TransportToolKit

/// A signed view as far as one question needs it, with all that ties it to the key of its registry (docs/formats/chain.md).
package struct ProofFile {
  private static let magic = Array("hypertools proof 1\n".utf8)
  private static let maximumByteCount = 64 << 20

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
    let view = try registry.view(of: found)
    self.init(try registry.chain(to: found).map(\.bytes), found.state, view?.log()) { try view?.excerpt($0) }
  }

  /// Begins a proof with what the store of a node has. Call it while reading.
  package init(_ node: RegistryNode) throws {
    let offer = try node.base.offer()
    var none: WriterLogs?
    guard let state = (try? Excerpt(decoding: offer.state)).flatMap(SignedState.init),
      try Anchor.base(node.base.key).trail(offer.checkedLinks, [], &none)[state.head.key] != nil
    else {
      throw ToolError(
        .temporary, "the node has no chain of proofs from the registry's key to its state",
        hint: "a running node gets one from its peers; --base KEY --peer ADDRESS asks another")
    }
    let log = try state.info.views.first.map { try node.store.get(key: $0.key, isReadOnly: true) }
    self.init(offer.links, state, log) { indexes in try log.map { try Excerpt(of: $0, blocks: indexes) } }
  }

  /// Reads a proof, and checks it against the key.
  package init(path: String, _ options: BaseOptions) throws {
    guard let base = options.base?.key else {
      throw ToolError(.usage, "--proof needs --base", hint: "a proof says nothing without the key of the registry")
    }
    var input = try RecordReader(path: path, framing: .whole, limit: Self.maximumByteCount)
    let bytes = try input.next() ?? []
    guard bytes.starts(with: Self.magic) else {
      let isOther = bytes.starts(with: Self.magic.dropLast(2)) && bytes.dropFirst(Self.magic.count - 1).first == 10
      throw ToolError(
        isOther ? .incompatible : .usage, isOther ? "\(path) is a proof of a later version" : "\(path) is no proof",
        hint: "--save-proof makes one; it is binary, so copy it unchanged")
    }
    let rest = Array(bytes[Self.magic.count...])
    var (reader, none) = (Reader(rest.span.bytes), WriterLogs?.none)
    guard let offer: Offer = try? reader.value(),
      let state = (try? Excerpt(decoding: offer.state)).flatMap(SignedState.init),
      case let view = try? reader.value(Excerpt.self), reader.remaining == 0, view?.key == state.info.views.first?.key,
      view?.length ?? 0 >= state.info.views.first?.length ?? 0
    else { throw ToolError(.integrity, "\(path) is damaged, or was changed") }
    let anchor = options.system.map { Anchor.checkpoint($0.key) } ?? .base(base)
    guard try anchor.trail(offer.checkedLinks, [state.head], &none)[state.head.key] != nil,
      options.system == nil || state.isOf(base)
    else {
      throw ToolError(
        .integrity, "\(path) is no proof for the registry \(KeyIdentifier.encode(base))",
        hint: "it may be one for another registry, be damaged, or need the --system with which it was made")
    }
    self.init(offer.links, state, view) { _ in view }
    log.onLack = {
      ToolError(.integrity, "\(path) does not answer this question", hint: "a proof holds what one answer needs")
    }
  }

  package func write(to path: String) throws {
    let file = try AtomicFile(path)
    try file.output.write(Self.magic + offer.encoded() + (excerpt(log.indexes)?.encoded() ?? []))
    try file.commit()
  }
}
