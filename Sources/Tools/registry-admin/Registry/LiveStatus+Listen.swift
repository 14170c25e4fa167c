import Glibc
import HypercoreCrypto
import RegistryNode
import ToolKit

extension LiveStatus {
  /// How long a node may take to answer. No scale shortens it: a busy node would count as stopped.
  static let patienceMilliseconds: Int32 = max(2_000, TimeScale.scaled(2_000))

  static func ask(directory: String) -> Answer { ask(directory: directory, timeoutMilliseconds: patienceMilliseconds) }

  /// Asks the running node until it knows of each node whether it is up. This takes seconds if a connection was lost
  /// just before.
  ///
  /// - Parameter isQuiet: whether to wait without telling the user.
  /// - Returns: nil when no node is running, or when it does not answer.
  static func listen(directory: String, isQuiet: Bool = false) -> LiveStatus? {
    let end = ContinuousClock.now + .milliseconds(TimeScale.scaled(15_000))
    var isTold = isQuiet
    while true {
      guard let live = ask(directory: directory).status else { return nil }
      let open = (live.nodes ?? []).filter { $0.presence == .checking }
      guard !open.isEmpty, ContinuousClock.now < end else { return live }
      if !isTold {
        let names = open.map { $0.name ?? KeyIdentifier.encode($0.key) }
        Messages.note("waiting to hear whether \(names.joined(separator: ", ")) \(open.count == 1 ? "is" : "are") up")
        isTold = true
      }
      usleep(200_000)
    }
  }
}
