public import ByteCoding
public import Hypercore

/// A log in an archive: its key, and the signed head that its blocks are checked against.
public struct ArchivedHead: Sendable, Equatable {
  /// The core key.
  public var key: Fixed32
  /// The name of the log in the original store.
  public var name: String?
  /// The signers of the log. Nil when the key itself is the public key of the only signer.
  public var manifest: Manifest?
  /// The Merkle tree of the whole log.
  public var tree: MerkleTree
  /// The signature of the tree. Nil when the manifest itself fixes the contents of the log.
  public var signature: [UInt8]?
  /// Whether the archive contains all blocks.
  public var isComplete: Bool

  public init(
    key: Fixed32, name: String? = nil, manifest: Manifest?, tree: MerkleTree, signature: [UInt8]?, isComplete: Bool
  ) {
    self.key = key
    self.name = name
    self.manifest = manifest
    self.tree = tree
    self.signature = signature
    self.isComplete = isComplete
  }

  public var state: ArchiveError.State { ArchiveError.State(length: tree.length, fork: tree.fork) }

  /// Why the head does not match the key; nil when it does.
  var objection: String? {
    if let manifest, !manifest.matches(key) { return "the manifest does not match the key" }
    // An empty log has no signature.
    if tree.length == 0 && tree.fork == 0 { return nil }
    return Verifier(key: key, manifest: manifest).accepts(tree, signature: signature) ? nil : "the signature is invalid"
  }
}

extension ArchivedHead: CompactCodable {
  private enum Flag {
    static let name: UInt8 = 1
    static let manifest: UInt8 = 2
    static let signature: UInt8 = 4
    static let complete: UInt8 = 8
    static let all: UInt8 = 15
  }

  private var flags: UInt8 {
    (name == nil ? 0 : Flag.name) | (manifest == nil ? 0 : Flag.manifest) | (signature == nil ? 0 : Flag.signature)
      | (isComplete ? Flag.complete : 0)
  }

  public func encode(into writer: inout Writer) {
    writer.uint8(HypercoreArchive.Kind.log)
    writer.uint8(flags)
    writer.fixed32(key)
    if let name { writer.string(name) }
    if let manifest { writer.buffer(manifest.encoded()) }
    writer.uint(tree.fork)
    writer.uint(tree.length)
    writer.array(tree.roots)
    if let signature { writer.buffer(signature) }
  }

  public init(from reader: inout Reader) throws(DecodingError) {
    guard try reader.uint8() == HypercoreArchive.Kind.log else {
      throw .invalid("expected the head of a log, found another kind of section")
    }
    let flags = try reader.uint8()
    guard flags & ~Flag.all == 0 else { throw .unknown(what: "flag", value: UInt64(flags & ~Flag.all)) }
    key = try reader.fixed32()
    name = flags & Flag.name != 0 ? try reader.string() : nil
    manifest = flags & Flag.manifest != 0 ? try Manifest(decoding: try reader.buffer()) : nil
    let fork = try reader.uint()
    let length = try reader.uint()
    let roots = try reader.array(of: TreeNode.self, minimumSize: 34)
    do { tree = try MerkleTree(roots: roots, length: length, fork: fork) } catch { throw .invalid("\(error)") }
    signature = flags & Flag.signature != 0 ? try reader.buffer() : nil
    isComplete = flags & Flag.complete != 0
  }
}
