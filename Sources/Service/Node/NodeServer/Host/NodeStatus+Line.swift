import Autobase
import Basics
import HypercoreCrypto
import RegistryNode

extension NodeStatus {
  /// The part of the status line that follows the number of calls.
  var line: String {
    var text = ""
    if let view { text += "; view of \(counted(view.length, "block")), \(view.signedLength) signed" }
    text += "; \(counted(live?.replicatingCount ?? 0, "peer replicates", "peers replicate"))"
    for log in live?.logs ?? [] where log.role == "writer" {
      text +=
        "; \(log.reachedLength) of \(counted(log.knownLength, "block")) of \(KeyIdentifier.encode(log.key))"
        + " (\(log.percent) %)"
    }
    for peer in live?.peers ?? [] { text += "; \(peer.name): \(peer.state)" }
    for problem in memberProblems { text += "; \(problem.aimed(from: base.localKey).text)" }
    let aimedWaits = waits.map { $0.aimed(from: base.localKey).text }.joined(separator: "; ")
    return text + "; waits for \(waits.isEmpty ? waitsText : aimedWaits)"
  }
}
