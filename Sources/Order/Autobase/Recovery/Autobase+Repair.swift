import ByteCoding
import Hyperbee
import Hypercore
import HypercoreCrypto

/// Returns to a complete state when the data stored next to the logs is damaged (docs/reference/formats/autobase.md §13).
/// Nothing is lost: the writers' logs hold everything after that state, and it is ordered and applied again.
extension Autobase {
  /// Returns to a signed state whose views are complete, or to the beginning if there is none.
  ///
  /// - Parameter earlier: a state of an earlier system core, to look there.
  func restoreWholeState(from earlier: Checkout? = nil) throws {
    guard mayWrite, let local else { return }
    let boot =
      try earlier.map { BootRecord(key: $0.key, systemLength: $0.length) }
      ?? local.userData(UserDataKey.boot).map { try BootRecord(decoding: $0) }
    let state = try boot.flatMap { boot in try wholeState(boot) }
    // Without reading them as a tip, since they may be the damage.
    for (key, _) in try local.records() where LinearizerUpdate.sequence(ofRecordKey: key) != nil {
      try local.setRecord(key, nil)
    }
    if let boot, let state {
      try storage.view(key: boot.key)?.reset(to: state.length)
      for view in state.info.views where view.length > 0 { try storage.view(key: view.key)?.reset(to: view.length) }
      let record = BootRecord(key: boot.key, systemLength: state.length, fastForwarding: true)
      try local.setUserData(UserDataKey.boot, record.encoded())
    } else {
      let genesis = try ViewSet(genesis: identity, application.viewNames, storage)
      for core in [genesis.system, genesis.encryption] + genesis.user.map({ $0.storage }) { try core.reset(to: 0) }
      try local.setUserData(UserDataKey.boot, nil)
    }
    needsLookup = true
    for head in boot?.heads ?? [] where !wakeups.contains(head) { wakeups.append(head) }
    try local.setUserData(UserDataKey.wakeup, wakeups.isEmpty ? nil : WakeupList(wakeups).encoded())
  }

  private func wholeState(_ boot: BootRecord) throws -> (length: UInt64, info: SystemInfo)? {
    guard let core = try storage.view(key: boot.key) else { return nil }
    let known = BlockKeys(baseKey: key, encryptionKey: encryptionKey)
    if let linked = try core.manifest.linked?.first.flatMap({ try storage.view(key: $0) })?.signedLog {
      try known.update(length: linked.length) { try linked.block(at: $0) }
    }
    let log = DecryptedLog(core.signedLog, known.view(SystemView.name, core.manifest))
    // Indexing can only continue from a state where it has paused before; any other start would lead to a different
    // order. Such states are those that a quorum has signed, that this base has indexed up to, or that a core
    // begins with.
    let indexed = boot.version == 0 ? 0 : boot.systemLength
    let candidates = [log.length, indexed, core.manifest.prologue?.length ?? 0]
    for length in Set(candidates).sorted(by: >) where length > 0 && length <= log.length {
      let bee = Hyperbee(log).at(length)
      guard let info = try? SystemView.info(at: length, bee), hasRecords(info, bee) else { continue }
      if try info.views.allSatisfy(isWhole) { return (length, info) }
    }
    return nil
  }

  /// Whether the records that a base needs to start are readable, and the indexers' manifests are known.
  private func hasRecords(_ info: SystemInfo, _ bee: Hyperbee) -> Bool {
    guard info.indexers.allSatisfy({ (try? ViewSet.manifest(of: $0.key, storage)) != nil }) else { return false }
    let writers = info.indexers.map(\.key) + info.heads.map(\.key) + [local?.key].compactMap(\.self)
    return writers.allSatisfy { writer in
      do { return try bee.get(SystemView.memberKey(writer)) != nil || writer == local?.key } catch { return false }
    }
  }

  private func isWhole(_ view: Checkout) throws -> Bool {
    guard view.length > 0 else { return true }
    guard let log = try storage.view(key: view.key)?.signedLog, log.length >= view.length else { return false }
    return (try? log.block(at: view.length - 1)) != nil
  }
}
