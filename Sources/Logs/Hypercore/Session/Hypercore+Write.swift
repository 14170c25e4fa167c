internal import ByteCoding
public import HypercoreCrypto

extension Hypercore: AppendableLog {
  /// Appends all blocks at once and returns the new length. An empty list changes nothing.
  ///
  /// - Throws: ``SessionError/notWritable``, ``SessionError/blockTooLarge(size:)``,
  ///   ``MerkleError/appendBelowPrologue``, or an error of the storage.
  @discardableResult
  public func append(_ blocks: [[UInt8]]) throws -> UInt64 { try append(blocks, maximumLength: nil) }

  /// Runs `body` in the open write transaction, or else in a new one.
  ///
  /// - Throws: the error of `body`, ``SessionError/writeInsideRead``, or an error of the storage.
  public func writing<R>(_ body: () throws -> R) throws -> R { try context.write(body) }

  /// Appends one block and returns the new length.
  @discardableResult
  public func append(block: [UInt8]) throws -> UInt64 { try append([block]) }

  /// Appends blocks.
  ///
  /// - Parameters:
  ///   - maximumLength: appends nothing if the log would become longer than this.
  ///   - signature: a signature to verify and use instead of making one.
  ///   - keyPair: signs instead of the session's key pair.
  /// - Returns: the length afterwards.
  @discardableResult
  public func append(
    _ blocks: [[UInt8]], maximumLength: UInt64?, signature: [UInt8]? = nil, keyPair: KeyPair? = nil
  ) throws -> UInt64 {
    try checkAppend(signature, keyPair)
    return try write("append") {
      let (length, blockSizeLimit) = (state.length, Self.maximumBlockSize - padding)
      if let large = blocks.first(where: { $0.count > blockSizeLimit }) {
        throw SessionError.blockTooLarge(size: large.count + padding)
      }
      let newLength = length + UInt64(blocks.count)
      if blocks.isEmpty || newLength > maximumLength ?? .max { return length }
      var stored = blocks
      if let encryption {
        let fork = try mainState.fork
        stored = try blocks.enumerated().map { try encryption.encrypt($1, at: length + UInt64($0), fork: fork) }
      }
      let signing = try signing(to: newLength, signature, keyPair ?? self.keyPair) { $0.append(contentsOf: stored) }
      try state.append(stored, signing)
      return newLength
    }
  }

  /// Throws before the write lock is taken, which a reader may have no permission to take.
  func checkAppend(_ signature: [UInt8]?, _ keyPair: KeyPair?) throws {
    guard !isClosed else { return }
    guard !isReadOnly, !isSnapshot, name != nil || signature != nil || (keyPair ?? self.keyPair) != nil else {
      throw SessionError.notWritable
    }
  }

  /// How the log is signed once it has grown to `length`.
  ///
  /// - Parameter grow: appends the new blocks to a batch, if a signature has to be checked.
  func signing(
    to length: UInt64, _ signature: [UInt8]?, _ keyPair: KeyPair?, grow: (inout MerkleBatch) -> Void
  ) throws -> AreaState.Signing {
    if name != nil { return .keep }
    let verifier = core.verifier
    try verifier.prologue?.checkAppend(to: length)
    if core.record.isFrozen { throw SessionError.frozen }
    if signature == nil, let keyPair {
      if let prologue = verifier.prologue, length == prologue.length { return .given(nil) }
      // Throw now instead of at the commit when the key pair does not belong to a signer, or when one signer is not
      // enough.
      guard verifier.quorum <= 1 else { throw SessionError.notWritable }
      guard verifier.manifest.signers.contains(where: { $0.publicKey == keyPair.publicKey }) else {
        throw ManifestError.undeclaredSigner(keyPair.publicKey)
      }
      return .sign(verifier, keyPair)
    }
    var batch = MerkleBatch(state.tree)
    grow(&batch)
    guard verifier.accepts(batch.tree, signature: signature) else { throw SessionError.invalidSignature }
    return .given(signature)
  }

  /// Removes the blocks from `length` on and increments the fork.
  ///
  /// - Throws: ``MerkleError/notATruncation(to:length:)``, ``SessionError/notTruncatable``.
  public func truncate(to length: UInt64) throws { try truncate(to: length, fork: nil) }

  /// Removes the blocks from `length` on.
  ///
  /// - Parameters:
  ///   - fork: the new fork. By default one more than the current one.
  ///   - signature: a signature to verify and use instead of making one.
  ///   - keyPair: signs instead of the session's key pair.
  public func truncate(
    to length: UInt64, fork: UInt64?, signature: [UInt8]? = nil, keyPair: KeyPair? = nil
  ) throws {
    if !isClosed && (isSnapshot || isReadOnly) { throw SessionError.notTruncatable }
    try write("truncate") {
      let keyPair = keyPair ?? self.keyPair
      let fork = fork ?? state.fork + 1
      guard name != nil || signature != nil || keyPair != nil || (length == 0 && fork == state.fork)
      else { throw SessionError.notTruncatable }
      guard length <= state.length else { throw MerkleError.notATruncation(to: length, length: state.length) }
      if name == nil { try core.verifier.prologue?.checkTruncation(to: length) }
      var signing = AreaState.Signing.keep
      if let signature {
        var tree = try state.tree(at: length)
        tree.fork = fork
        guard core.verifier.accepts(tree, signature: signature) else { throw SessionError.invalidSignature }
        signing = .given(signature)
      } else if let keyPair, core.verifier.quorum <= 1,
        core.verifier.manifest.signers.contains(where: { $0.publicKey == keyPair.publicKey })
      {
        signing = .sign(core.verifier, keyPair)
      } else if name == nil {
        signing = .given(nil)
      }
      try state.truncate(to: length, fork: fork, signing)
    }
  }

  /// Deletes a range of blocks from this store only. The length and the signature of the log do not change.
  ///
  /// The tree nodes stay too, so that the log can still be proven and truncated.
  public func clear(_ range: Range<UInt64>) throws {
    try write("clear") {
      let range = range.clamped(to: 0..<state.length)
      guard !range.isEmpty else { return }
      try state.clear(range)
    }
  }

  /// Records how many leading blocks some peer is known to store.
  public func setRemoteContiguousLength(_ length: UInt64) throws {
    try write("write") { try mainState.setRemoteContiguousLength(length) }
  }

  /// Marks the core as one with two conflicting signatures. It then accepts no more data.
  public func freeze() throws { try write("write") { try core.update { $0.isFrozen = true } } }

  /// Stores the manifest of a core of which only the key was known.
  ///
  /// - Throws: ``SessionError/storageConflict(_:)`` when the manifest belongs to another core.
  public func setManifest(_ manifest: Manifest) throws {
    try write("write") {
      guard core.manifest == nil else { return }
      guard manifest.matches(key) else { throw SessionError.storageConflict("Manifest does not hash to provided key") }
      try core.update { $0.manifest = manifest.encoded() }
    }
  }
}
