import ByteCoding

/// The system core and the signatures that a writer's newest entry names, with pointers resolved
/// (docs/reference/formats/autobase.md §8.2–8.3).
struct CheckpointState {
  /// A value, and the length of the log at the entry that carries the value.
  struct Mark<Value> {
    var value: Value
    var length: UInt64
  }

  /// The length in the marks of signatures that travel outside a log. They are encoded like the first entry of a log, which
  /// has no pointers.
  static let lengthOutsideLog: UInt64 = 1

  /// The key of the system core that the writer uses.
  var digest: Mark<Fixed32>?
  /// The signature of the system view.
  var system: Mark<IndexCheckpoint>?
  /// The signature of the encryption view.
  var encryption: Mark<IndexCheckpoint>?
  /// The signatures of the application's views, in the order in which the system view lists them.
  var user: [Mark<IndexCheckpoint>] = []

  init() {}

  /// Reads a writer's newest entry, and the entries to which it points.
  ///
  /// - Throws: the error of `message` if an entry is not stored.
  init(at length: UInt64, _ message: (UInt64) throws -> OplogMessage) throws {
    guard length > 0 else { return }
    let newest = try message(length)
    digest = try Self.digest(newest, at: length, message)
    guard let checkpoint = newest.checkpoint else { return }

    /// The signature that the newest entry carries or points to; nil if the pointer leads to no signature.
    ///
    /// - Parameter part: picks the same view from the checkpoint of an earlier entry.
    func follow(_ pointer: Checkpointer?, _ part: (Checkpoint) -> Checkpointer?) throws -> Mark<IndexCheckpoint>? {
      guard let pointer else { return nil }
      if let value = pointer.checkpoint { return Mark(value: value, length: length) }
      let pointsToEarlierEntry = pointer.pointer > 0 && pointer.pointer < length
      guard pointsToEarlierEntry else { return nil }
      let earlierLength = length - pointer.pointer
      guard let earlier = try message(earlierLength).checkpoint, let value = part(earlier)?.checkpoint else {
        return nil
      }
      return Mark(value: value, length: earlierLength)
    }

    system = try follow(checkpoint.system) { $0.system }
    encryption = try follow(checkpoint.encryption) { $0.encryption }
    for (index, pointer) in (checkpoint.user ?? []).enumerated() {
      let mark = try follow(pointer) { earlier in
        guard let views = earlier.user, index < views.count else { return nil }
        return views[index]
      }
      guard let mark else { break }
      user.append(mark)
    }
  }

  /// The key of the system core that a writer used when it wrote the entry at `length`.
  ///
  /// - Throws: the error of `message` if an entry is not stored.
  static func digest(at length: UInt64, _ message: (UInt64) throws -> OplogMessage) throws -> Mark<Fixed32>? {
    guard length > 0 else { return nil }
    return try digest(message(length), at: length, message)
  }

  private static func digest(
    _ newest: OplogMessage, at length: UInt64, _ message: (UInt64) throws -> OplogMessage
  ) throws -> Mark<Fixed32>? {
    guard let found = newest.digest else { return nil }
    if let key = found.key { return Mark(value: key, length: length) }
    guard found.pointer < length else { return nil }
    let earlierLength = length - found.pointer
    guard let key = try message(earlierLength).digest?.key else { return nil }
    return Mark(value: key, length: earlierLength)
  }

  /// Reads signatures that travel outside a log: `fixed32 system core ‖ checkpoint`.
  init(message: [UInt8]) throws {
    var reader = Reader(message.span.bytes)
    let digest = Digest(key: try reader.fixed32())
    let checkpoint = try reader.value(Checkpoint.self)
    try self.init(at: Self.lengthOutsideLog) { _ in
      OplogMessage(heads: [], value: nil, checkpoint: checkpoint, digest: digest)
    }
  }

  /// The bytes that ``init(message:)`` reads. All signatures must be marked with ``lengthOutsideLog``.
  var message: [UInt8] {
    assert(
      ([system, encryption].compactMap(\.self) + user).allSatisfy { $0.length == Self.lengthOutsideLog },
      "Outside a log, there is no earlier entry to point to")
    return Writer.bytes { writer in
      writer.fixed32(digest?.value ?? Fixed32())
      writer.value(checkpoint(at: Self.lengthOutsideLog))
    }
  }

  /// The number of system blocks that are signed.
  var signedLength: UInt64 { system?.value.length ?? 0 }

  /// Whether the signatures cover all views of a state.
  func covers(_ info: SystemInfo) -> Bool {
    let hasAllViews = user.count >= info.views.count
    let coversEncryption = info.encryptionLength <= (encryption?.value.length ?? 0)
    guard hasAllViews, coversEncryption else { return false }
    return zip(info.views, user).allSatisfy { view, mark in view.length <= mark.value.length }
  }

  /// Forgets the signatures, because they belong to another core.
  mutating func dropSignatures() {
    system = nil
    encryption = nil
    user = []
  }

  /// The digest for the next entry, at `length`. The digest contains the key only if the key has changed. Otherwise it
  /// points back to the entry that has the key.
  mutating func writeDigest(_ key: Fixed32, at length: UInt64) -> Digest {
    if let digest, digest.value == key { return Digest(pointer: length - digest.length) }
    digest = Mark(value: key, length: length)
    return Digest(key: key)
  }

  /// The checkpoint for the entry at `length`. It contains the signatures that are marked with that length, and points back
  /// to the other signatures.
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
  /// The signer's position in the manifest's list of signers.
  let signer: Int
  /// The length of the signer's log when `logged` was read.
  var readLength: UInt64 = 0
  /// What the signer's log says.
  var logged = CheckpointState()
  /// What the signer has told ahead of its log.
  var told: CheckpointState?
  /// Whether `logged` has turned out to be about other views than those computed here.
  var differs = false

  /// The told state if it has signed more than the logged state, and otherwise the logged state.
  var newest: CheckpointState {
    guard let told, told.signedLength > logged.signedLength else { return logged }
    return told
  }

  /// Whether the log has signatures that count for all views of a state.
  func hasLogged(_ info: SystemInfo) -> Bool { !differs && logged.covers(info) }
}
