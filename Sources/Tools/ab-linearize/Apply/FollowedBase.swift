import ApplyProgram
import Autobase
import ByteCoding
import Corestore
import Hypercore
import HypercoreCrypto
import RecordStream
import StoreToolKit
import ToolKit

/// A base in a namespace of a store, whose views are computed by a program. Without a program, each value becomes a
/// block.
final class FollowedBase {
  let base: Autobase
  private let folder: Corestore
  /// The session of the local log whose writes are recorded.
  private let guardedLog: Hypercore?
  private let program: ProgramApplication?
  private let acknowledger: Acknowledger
  private let viewNames: [String]
  private var named: [ExactText: Fixed32] = [:]
  private let start = ContinuousClock.now
  private(set) var appendedCount = 0

  /// Opens or creates the base.
  ///
  /// - Parameters:
  ///   - key: the base to join; nil for the base that the namespace already holds.
  ///   - encryptionKey: the key of an encrypted base, which the store remembers from then on.
  ///   - isFounding: whether to create a base when the namespace holds none.
  init(
    _ folder: Corestore, key: Fixed32?, encryptionKey: Fixed32?, isFounding: Bool,
    program answering: (any ApplyAnswering)?, view: String?, acknowledging: AckTimer.Settings, isOptimistic: Bool
  ) throws {
    self.folder = folder
    program = answering.map { ProgramApplication($0) }
    let application: any Application = program ?? Self.identity(view ?? ApplySession.defaultView)
    viewNames = application.viewNames
    try Self.check(folder, key: key, isFounding: isFounding)
    if encryptionKey != nil { try Self.checkEncryption(folder) }
    // A store without secrets only follows.
    guardedLog = try? folder.get(name: "local")
    if let guardedLog { try WriteGuard(folder).admit(guardedLog) }
    let options = Autobase.Options(isOptimistic: isOptimistic, isStepwise: true)
    base = try Autobase(folder, application, key: key, encryptionKey: encryptionKey, options: options)
    guard encryptionKey == nil || encryptionKey == base.encryptionKey else {
      throw ToolError(
        .refused, "the given encryption key differs from the key that the store has saved for this base",
        hint: "leave out --encryption-key")
    }
    acknowledger = Acknowledger(base, settings: acknowledging, generator: SystemRandomNumberGenerator())
    try checkViews()
    // Only after the first node do the views have their own keys.
    if isFounding, base.info.members == 0, base.isWritable { try perform { _ = try base.appendAck() } }
  }

  /// Checks that the store still exists, since no commits reach one that was moved or removed.
  func checkFiles() throws { try folder.checkFiles() }

  /// The application without a program: each value becomes a block.
  private static func identity(_ view: String) -> any Application {
    ClosureApplication(views: [view]) { nodes, host in try host.view(view).append(nodes.map(\.value)) }
  }

  private static func check(_ folder: Corestore, key: Fixed32?, isFounding: Bool) throws {
    guard try folder.has(name: "local") else {
      if key != nil || isFounding {
        // After the loss of an earlier database, peers may have nodes of this log, and this command does not ask them.
        // So let `get` refuse to create the log, as it does for any name.
        if try folder.hasEarlierPrimaryKey() { _ = try folder.get(name: "local") }
        return
      }
      throw ToolError(
        .negative, "there is no base in this namespace of the store",
        hint: "create a base with --init, join one with --base KEY, or choose another namespace with --namespace")
    }
    let local = try folder.get(name: "local", isReadOnly: true)
    guard let known = try local.userData(UserDataKey.referrer).flatMap({ Fixed32($0) }) else {
      if local.length == 0 { return }
      throw ToolError(
        .refused,
        "cannot keep a base in this namespace, because the name \"local\", "
          + "which a base needs, is taken by an unrelated log",
        hint: "choose another namespace with --namespace")
    }
    guard key == nil || key == known else {
      throw ToolError(
        .refused, "this namespace already holds a different base, with the key \(KeyIdentifier.encode(known))",
        hint: "choose another namespace with --namespace")
    }
  }

  /// Refuses an encryption key for a base that began without encryption, since its stored nodes would become
  /// unreadable.
  private static func checkEncryption(_ folder: Corestore) throws {
    guard try folder.has(name: "local") else { return }
    let local = try folder.get(name: "local", isReadOnly: true)
    guard local.length > 0, try local.userData(UserDataKey.encryption) == nil else { return }
    throw ToolError(
      .refused, "an encryption key was given, but the base in this namespace is not encrypted",
      hint: "leave out --encryption-key")
  }

  /// Refuses a program without the views that other members have computed and signed: our results would contradict
  /// theirs.
  private func checkViews() throws {
    for checkout in base.info.views {
      guard try folder.has(key: checkout.key),
        let text = try folder.get(key: checkout.key).userData(UserDataKey.view)
      else { continue }
      let name = String(decoding: text, as: UTF8.self)
      guard viewNames.containsExactly(name) else {
        throw ToolError(
          .refused, "the base has a view named \(name), which is not among the views that this command would build",
          hint:
            "all members of a base must build the same views: name the program with --apply, or the view with --view")
      }
    }
  }

  private var now: UInt64 {
    let (seconds, attoseconds) = start.duration(to: .now).components
    return UInt64(seconds) * 1000 + UInt64(attoseconds / 1_000_000_000_000_000)
  }

  private func perform<R>(_ body: () throws -> R) throws -> R {
    do {
      return try program?.perform(base, body) ?? body()
    } catch is ApplyPending {
      throw ToolError(
        .temporary,
        "could not update the views: the order of the log entries kept "
          + "changing before the apply program could finish",
        hint: "use a faster apply program, which can keep up with the writers")
    }
  }

  /// Processes all new nodes.
  ///
  /// - Throws: ``UnreadMessage`` when a writer uses a version of the format that this program does not support.
  func advance() throws {
    repeat { try perform { try base.advance() } } while base.isHalfway
    try nameViews()
    guard let (node, error) = base.unknownMessage else { return }
    throw UnreadMessage(
      log: KeyIdentifier.encode(node.key), seq: node.length - 1, error, isDecrypted: base.encryptionKey != nil)
  }

  /// Appends values, each as its own node or all as one atomic batch.
  ///
  /// - Returns: the length of the local log.
  func append(_ values: [[UInt8]], isAtomic: Bool) throws -> UInt64 {
    let length = try perform { try base.append(values, isAtomic: isAtomic) }
    appendedCount += values.count
    try advance()
    return length
  }

  /// Gives the views names, under which `hc-log` finds them.
  private func nameViews() throws {
    for name in viewNames {
      let key = try base.view(name).key
      guard named[name] != key else { continue }
      named[name] = key
      let view = try folder.get(key: key)
      if try folder.has(name: name) {
        let old = try folder.get(name: name, isReadOnly: true)
        // Do not take the name away from a log that is not a view.
        guard old.key != key, try old.userData(UserDataKey.view) != nil else { continue }
      }
      try folder.setAlias(name, for: view)
    }
  }

  // MARK: Acknowledging

  /// Milliseconds until the next call of ``acknowledge()`` is due; nil when none is planned.
  var acknowledgeDelay: UInt64? {
    guard let deadline = acknowledger.nextDeadline else { return nil }
    let now = now
    return deadline > now ? deadline - now : 0
  }

  /// Restarts the timer, since other writers may have new blocks.
  func noticeNews() { acknowledger.bump(now: now) }

  func acknowledge() throws {
    try perform {
      try acknowledger.update(now: now)
      try acknowledger.run(now: now)
    }
    try advance()
  }

  /// Acknowledges at once, if that helps.
  func acknowledgeNow() throws {
    if base.needsAck() { try perform { _ = try base.acknowledge() } }
    try advance()
  }

  // MARK: State

  func views() throws -> [StreamView] {
    try viewNames.map { name in
      let view = try base.view(name)
      return StreamView(view: name, core: view.key, length: view.length, signedLength: view.signedLength)
    }
  }
}
