import Autobase
import HypercoreCrypto
import RegistryNode

extension NodeStatus {
  /// The part of the status line that follows the number of calls.
  var line: String {
    var text = ""
    if let view { text += "; view of \(view.length) blocks, \(view.signedLength) signed" }
    text += "; \(live?.replicatingCount ?? 0) peers replicate"
    for log in live?.logs ?? [] where log.role == "writer" {
      text +=
        "; \(log.contiguousLength) of \(log.knownLength) blocks of \(KeyIdentifier.encode(log.key))"
        + " (\(log.percent) %)"
    }
    for peer in live?.peers ?? [] { text += "; \(peer.name): \(peer.state)" }
    for problem in memberProblems { text += "; \(problem.text)" }
    return text + "; waits for \(waitsText)"
  }
}
