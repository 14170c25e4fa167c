public import ByteCoding

/// `H(H(name) ‖ index)`: the constant with which each module separates its hashes from those of other modules
/// (docs/reference/formats/hypercore.md §3).
public func namespace(_ name: String, _ index: UInt8) -> Fixed32 {
  var hasher = Blake2b()
  hasher.update(Blake2b.hash(Array(name.utf8)))
  hasher.update([index])
  return hasher.finalize32()
}

/// The public name under which a core is stored and announced: BLAKE2b-256 of "hypercore", keyed with the core key
/// (docs/reference/formats/hypercore.md §3). It reveals nothing about the key.
public func discoveryKey(of coreKey: Fixed32) -> Fixed32 { Blake2b.hash(Array("hypercore".utf8), key: coreKey.bytes) }
