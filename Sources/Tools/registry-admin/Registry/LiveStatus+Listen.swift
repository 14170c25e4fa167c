import Glibc
import HypercoreCrypto
import RegistryNode
import ToolKit

extension LiveStatus {
  /// Asks the running node until it knows of each node whether it is up. This takes seconds if a connection was lost
  /// just before.
  ///
  /// - Returns: nil when no node is running, or when it does not answer.
  static func listen(directory: String) -> LiveStatus? {
    let end = ContinuousClock.now + .milliseconds(TimeScale.scaled(15_000))
    var isTold = false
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
