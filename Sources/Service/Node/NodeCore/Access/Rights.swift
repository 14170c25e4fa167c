package import ByteCoding
package import RegistryCalls
import Synchronization

/// Rights that can change while a node runs, such as those of a file.
package protocol RightsSource: Sendable {
  var lines: [RightsLine] { get }
  /// - Returns: whether the lines were read again.
  mutating func follow() -> Bool
}

/// The rights that a server's options and files give, as they change while it runs. From any thread.
package final class Rights: Sendable {
  private struct State {
    var fixed: RegistryRights
    var sources: [any RightsSource]
    var permits = PermissionTable()

    mutating func update() { permits = PermissionTable(fixed, sources.flatMap(\.lines)) }
  }

  private let state: Mutex<State>
  private let privacy = Atomic(false)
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

  /// Looks at the sources first, so a change holds for the very next request.
  package var current: PermissionTable {
    state.withLock { state in
      guard state.sources.indices.count(where: { state.sources[$0].follow() }) > 0 else { return state.permits }
      state.update()
      changes.add(1, ordering: .relaxed)
      return state.permits
    }
  }

  /// The same without that look.
  package var last: PermissionTable { state.withLock(\.permits) }

  /// Whether reading needs a right, too.
  package var isPrivate: Bool { privacy.load(ordering: .relaxed) }

  package func setPrivate(_ isPrivate: Bool) {
    if privacy.exchange(isPrivate, ordering: .relaxed) != isPrivate { changes.add(1, ordering: .relaxed) }
  }

  /// Grows whenever somebody may have lost a right.
  package var changeCount: Int { changes.load(ordering: .relaxed) }
}
