import Autobase
import ByteCoding
import Corestore
import Hypercore
import HypercoreCrypto
import Registry
import StoreToolKit
import ToolKit
import TransportToolKit

/// Finds the newest signed view of a base in copies of its logs, by the same proofs as among peers.
final class StoredBase {
  let store: Corestore
  private let key: Fixed32
  private let checkpoint: Fixed32?
  private let encryptionKey: Fixed32?
  private let viewName: String?
  private var hasWarned = false

  /// Nil unless the options name a base of which the store has something.
  init?(_ options: EncryptionOptions, in store: Corestore) throws {
    guard let key = options.registry.base?.key, try store.has(key: key) else { return nil }
    (self.store, self.key, checkpoint, viewName) = (store, key, options.registry.system?.key, options.viewName)
    encryptionKey = try options.file?.key() ?? store.get(key: key, isReadOnly: true).baseEncryptionKey()
  }

  /// Call it while reading.
  func current() throws -> ViewState {
    let state = try signedState()
    let found = try state.view(named: viewName, in: key) { key in
      let core = try self.core(key)
      return (core.manifest, core)
    }
    guard let view = found else {
      return try ViewState(state.keyOfEmptyView(viewName ?? RegistryView.name, in: key), signed: MemoryLog()) { _ in
        MerkleTree().hash
      }
    }
    let core = try self.core(view.checkout.key)
    if core.length < view.checkout.length {
      warn("this store has only \(core.length) of the view's \(view.checkout.length) blocks")
    }
    return try ViewState(name: view.name, core, log: nil, cipher: core.manifest.flatMap { state.cipher(of: view, $0) })
  }

  private func signedState() throws -> SignedState {
    var logs = WriterLogs(store, base: key, encryptionKey: encryptionKey)
    guard let state = try (checkpoint.map(Anchor.checkpoint) ?? .base(key)).newestState(in: &logs) else {
      throw try unproven(logs)
    }
    guard checkpoint == nil || state.isOf(key) else {
      throw ToolError(
        .integrity, "the system log given with --system does not belong to the base \(KeyIdentifier.encode(key))")
    }
    // An indexer may have named a later system core.
    logs = WriterLogs(store, base: key, encryptionKey: encryptionKey)
    for indexer in state.head.manifest.signerLogs { _ = try logs.link(of: indexer) }
    if let lack = logs.firstMissing { warn("this store's copy of the database lacks \(lack)") }
    // The view of a node has its unsigned end, too.
    if !hasWarned, try store.get(key: key, isReadOnly: true).userData(UserDataKey.referrer) == nil,
      try logs.hasValues(after: state.head.manifest)
    {
      warn(
        "the newest log entries are left out, because the indexers have not signed them yet",
        hint: "\(here: "ab-linearize order --base \(KeyIdentifier.encode(key))") shows the unsigned log entries")
    }
    return state
  }

  private func unproven(_ logs: WriterLogs) throws -> ToolError {
    var cores = BaseCores(key, encryptionKey: encryptionKey)
    _ = try cores.update { try store.has(key: $0) ? store.get(key: $0, isReadOnly: true) : nil }
    let trusting = cores.newestSystem.map {
      "a writer refers to a system log that cannot be verified with the base key; pass "
        + "--system \(KeyIdentifier.encode($0)) to trust that log anyway"
    }
    return ToolError(
      .temporary,
      "cannot read the records, because this store's copy of the base contains no signed state"
        + (logs.firstMissing.map { ": it lacks \($0)" } ?? ""),
      hints: [fetching] + [trusting].compactMap(\.self))
  }

  private func core(_ view: Fixed32) throws -> Hypercore {
    if try store.has(key: view), case let core = try store.get(key: view, isReadOnly: true), core.length > 0 {
      return core
    }
    throw ToolError(
      .temporary, "this store's copy of the base lacks the view \(KeyIdentifier.encode(view))", hint: fetching)
  }

  var fetching: String {
    "\(here: "hc-log replicate --whole-base \(KeyIdentifier.encode(key)) --connect KEY@ADDRESS") completes the copy"
  }

  private func warn(_ reason: String, hint: String? = nil) {
    guard !exchange(&hasWarned, with: true) else { return }
    Messages.warning("these records may be stale: \(reason)")
    Messages.hint(hint ?? fetching)
  }
}
