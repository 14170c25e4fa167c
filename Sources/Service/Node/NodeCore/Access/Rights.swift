package import ByteCoding
package import RegistryCalls
import Synchronization

/// A source of permissions that can change while a node runs, such as a file.
package protocol RightsSource: Sendable {
  var lines: [RightsLine] { get }
  /// The problem for the node's health while the source cannot be used as it is; otherwise nil.
  var wait: NodeWait? { get }
  /// Reloads ``lines`` if the source has changed.
  ///
  /// - Returns: whether the lines were read again.
  mutating func follow() -> Bool
}

/// The permissions from a server's options and files and its cluster's grants, which may change while it runs. Thread-safe.
package final class Rights: Sendable {
  private struct State {
    var fixed: RegistryRights
    var sources: [any RightsSource]
    var granted: [RightsLine] = []
    var lapses: [RightsLine.Holder: String] = [:]
    var isExcluded = false
    var table = PermissionTable()

    mutating func update() {
      var lapses = lapses
      if isExcluded {
        for line in granted { lapses[line.holder] = "the cluster no longer admits this node; use another node" }
      }
      table = PermissionTable(fixed, sources.flatMap(\.lines) + (isExcluded ? [] : granted), lapses: lapses)
    }
  }

  private let state: Mutex<State>
  private let privacy = Atomic<UInt32>(0)
  private let changes = Atomic(0)

  package init(_ fixed: RegistryRights = RegistryRights(unnamedWriters: .none), sources: [any RightsSource] = []) {
    var first = State(fixed: fixed, sources: sources)
    first.update()
    state = Mutex(first)
  }

  package func add(_ grant: Grant, for key: Fixed32) {
    state.withLock {
      $0.fixed.add(grant, for: key)
      $0.update()
    }
  }

  /// Replaces the cluster's grants.
  ///
  /// - Parameter lapses: why the grants of other holders are not in force.
  func setGranted(_ lines: [RightsLine], lapses: [RightsLine.Holder: String]) {
    state.withLock {
      ($0.granted, $0.lapses) = (lines, lapses)
      $0.update()
    }
    changes.add(1, ordering: .releasing)
  }

  /// Sets the cluster's grants aside, or honours them again; see ``RegistryNode/isExcluded()``.
  package func setExcluded(_ isExcluded: Bool) {
    state.withLock {
      guard exchange(&$0.isExcluded, with: isExcluded) != isExcluded else { return }
      $0.update()
      changes.add(1, ordering: .releasing)
    }
  }

  /// The permissions after reloading changed sources, so that a change applies to the very next request.
  package var current: PermissionTable {
    state.withLock { state in
      guard state.sources.indices.count(where: { state.sources[$0].follow() }) > 0 else { return state.table }
      state.update()
      changes.add(1, ordering: .releasing)
      return state.table
    }
  }

  /// The permissions as last loaded, without checking the sources.
  package var last: PermissionTable { state.withLock(\.table) }

  /// The problems of the sources, as last loaded.
  package var waits: [NodeWait] { state.withLock { $0.sources.compactMap(\.wait) } }

  /// Whether the server's own options or files give a key a permission, whatever the grants say.
  package func hasOwnPermission(_ key: Fixed32) -> Bool {
    state.withLock { state in
      state.fixed.names(key) || state.fixed.unnamedWriters == .all && !isPrivate
        || state.sources.contains { $0.lines.contains { $0.holder == .key(key) } }
    }
  }

  private var setting: Privacy { Privacy(changeCount: privacy.load(ordering: .relaxed)) }

  /// Whether reading needs a permission, too.
  package var isPrivate: Bool { setting.isPrivate }
  package var isChosenPublic: Bool { setting.isChosenPublic }

  /// Sets the privacy that the node enforces.
  package func setPrivacy(_ new: Privacy) {
    if privacy.exchange(new.changeCount, ordering: .relaxed) != new.changeCount { changes.add(1, ordering: .releasing) }
  }

  /// A counter that increases whenever a caller may have lost a permission. Who sees it increase sees the loss, too.
  package var changeCount: Int { changes.load(ordering: .acquiring) }
}
