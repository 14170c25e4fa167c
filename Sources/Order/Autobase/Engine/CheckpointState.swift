import ByteCoding

/// The system core and the signatures that a writer's newest block names, with pointers resolved
/// (docs/reference/formats/autobase.md §8.2–8.3).
struct CheckpointState {
  /// A value, and the length of the block that carries it.
  struct Mark<Value> {
    var value: Value
    var length: UInt64
  }

  /// The key of the system core that the writer uses.
  var digest: Mark<Fixed32>?
  var system: Mark<IndexCheckpoint>?
  var encryption: Mark<IndexCheckpoint>?
  var user: [Mark<IndexCheckpoint>] = []

  init() {}

  /// Reads a writer's newest block and the blocks it points to.
  ///
  /// - Throws: the error of `message` if a block is not stored.
  init(at length: UInt64, _ message: (UInt64) throws -> OplogMessage) throws {
    guard length > 0 else { return }
    let newest = try message(length)
    digest = try Self.digest(newest, at: length, message)
    guard let checkpoint = newest.checkpoint else { return }
    func follow(_ pointer: Checkpointer?, _ part: (Checkpoint) -> Checkpointer?) throws -> Mark<IndexCheckpoint>? {
      guard let pointer else { return nil }
      if let value = pointer.checkpoint { return Mark(value: value, length: length) }
      guard pointer.pointer > 0, pointer.pointer < length else { return nil }
      let place = length - pointer.pointer
      return try message(place).checkpoint.flatMap(part)?.checkpoint.map { Mark(value: $0, length: place) }
    }
    system = try follow(checkpoint.system) { $0.system }
    encryption = try follow(checkpoint.encryption) { $0.encryption }
    for (i, pointer) in (checkpoint.user ?? []).enumerated() {
      guard let mark = try follow(pointer, { i < $0.user?.count ?? 0 ? $0.user?[i] : nil }) else { break }
      user.append(mark)
    }
  }

  /// The key of the system core that a writer used when it wrote the block at `length`.
  ///
  /// - Throws: the error of `message` if a block is not stored.
  static func digest(at length: UInt64, _ message: (UInt64) throws -> OplogMessage) throws -> Mark<Fixed32>? {
    length > 0 ? try digest(message(length), at: length, message) : nil
  }

  private static func digest(
    _ newest: OplogMessage, at length: UInt64, _ message: (UInt64) throws -> OplogMessage
  ) throws -> Mark<Fixed32>? {
    guard let found = newest.digest else { return nil }
    let place = found.key == nil ? length - min(found.pointer, length) : length
    let key = try found.key ?? (place > 0 ? message(place).digest?.key : nil)
    return key.map { Mark(value: $0, length: place) }
  }

  /// Reads signatures that travel outside a log: `fixed32 system core ‖ checkpoint`.
  init(message: [UInt8]) throws {
    var reader = Reader(message.span.bytes)
    let (digest, checkpoint) = (Digest(key: try reader.fixed32()), try reader.value(Checkpoint.self))
    try self.init(at: 1) { _ in OplogMessage(heads: [], value: nil, checkpoint: checkpoint, digest: digest) }
  }

  /// The reverse of that, for signatures whose marks are all at length 1.
  var message: [UInt8] {
    Writer.bytes {
      $0.fixed32(digest?.value ?? Fixed32())
      $0.value(checkpoint(at: 1))
    }
  }

  /// Number of system blocks that are signed.
  var signedLength: UInt64 { system?.value.length ?? 0 }

  /// Whether the signatures cover all views of a state.
  func covers(_ info: SystemInfo) -> Bool {
    user.count >= info.views.count && info.encryptionLength <= encryption?.value.length ?? 0
      && zip(info.views, user).allSatisfy { $0.length <= $1.value.length }
  }

  /// Forgets the signatures, because they belong to another core.
  mutating func dropSignatures() {
    system = nil
    encryption = nil
    user = []
  }

  /// The digest for the next block, at `length`. It contains the key only if that has changed; otherwise it points
  /// back.
  mutating func writeDigest(_ key: Fixed32, at length: UInt64) -> Digest {
    if let digest, digest.value == key { return Digest(pointer: length - digest.length) }
    digest = Mark(value: key, length: length)
    return Digest(key: key)
  }

  func checkpoint(at length: UInt64) -> Checkpoint {
    func pointer(_ mark: Mark<IndexCheckpoint>) -> Checkpointer {
      mark.length == length ? Checkpointer(checkpoint: mark.value) : Checkpointer(pointer: length - mark.length)
    }
    return Checkpoint(
      system: system.map { pointer($0) }, encryption: encryption.map { pointer($0) },
      user: user.isEmpty ? nil : user.map { pointer($0) })
  }
}

/// The signatures of one of the system core's signers.
struct CheckpointSource {
  let key: Fixed32
  /// Position in the manifest's list of signers.
  let signer: Int
  /// Length of the signer's log when `logged` was read.
  var readLength: UInt64 = 0
  /// What the signer's log says.
  var logged = CheckpointState()
  /// What the signer has told ahead of its log.
  var told: CheckpointState?
  /// Whether `logged` has turned out to be about other views than those computed here.
  var differs = false

  /// The newer of the two.
  var newest: CheckpointState { told.flatMap { $0.signedLength > logged.signedLength ? $0 : nil } ?? logged }

  /// Whether the log has signatures that count for all views of a state.
  func hasLogged(_ info: SystemInfo) -> Bool { !differs && logged.covers(info) }
}
