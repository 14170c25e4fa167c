import ByteCoding
package import RegistryCalls
package import RegistryNode
import Synchronization
package import ToolKit

/// The rights that a server's options and files give, as they change while it runs. From any thread.
package final class Rights: Sendable {
  private struct State {
    var fixed: RegistryRights
    var files: [RightsFile]
    var permits: Permits
    var hangUpCount = Signals.hangUpCount
  }

  private let state: Mutex<State>
  private let privacy = Atomic(false)
  private let changes = Atomic(0)

  package init(
    _ fixed: RegistryRights = RegistryRights(unnamedWriters: .none), file: String? = nil, tokenFile: String? = nil
  ) throws(ToolError) {
    var files: [RightsFile] = []
    if let file { files.append(try RightsFile(file, hasKeys: true)) }
    if let tokenFile { files.append(try RightsFile(tokenFile, hasKeys: false)) }
    state = Mutex(State(fixed: fixed, files: files, permits: Permits(fixed, files.flatMap(\.lines))))
  }

  func add(_ grant: Grant, for key: Fixed32) {
    state.withLock {
      $0.fixed.add(grant, for: key)
      $0.permits = Permits($0.fixed, $0.files.flatMap(\.lines))
    }
  }

  /// Looks at the files first, so a change holds for the very next request.
  package var current: Permits {
    state.withLock { state in
      let isForced = exchange(&state.hangUpCount, with: Signals.hangUpCount) != state.hangUpCount
      guard state.files.indices.count(where: { state.files[$0].follow(isForced: isForced) }) > 0 else {
        return state.permits
      }
      state.permits = Permits(state.fixed, state.files.flatMap(\.lines))
      changes.add(1, ordering: .relaxed)
      return state.permits
    }
  }

  /// The same without that look.
  package var last: Permits { state.withLock(\.permits) }

  /// Whether reading needs a right, too.
  package var isPrivate: Bool { privacy.load(ordering: .relaxed) }

  func setPrivate(_ isPrivate: Bool) {
    if privacy.exchange(isPrivate, ordering: .relaxed) != isPrivate { changes.add(1, ordering: .relaxed) }
  }

  /// Grows whenever somebody may have lost a right.
  var changeCount: Int { changes.load(ordering: .relaxed) }
}
