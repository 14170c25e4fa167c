import RegistryNode

/// Logs that private peers turn this node away, once each time that this begins.
struct AdmissionWatch {
  /// A new member is turned away, too, until its card has arrived, or until its invitation has taken effect.
  private static let graceMilliseconds: UInt64 = 5_000

  /// When to look whether the node is still turned away; nil while no peer does that.
  private var dueTime: UInt64?

  mutating func tick(_ host: NodeHost, at now: UInt64) {
    guard !host.driver.cards.closedDoors.isEmpty else { return dueTime = nil }
    guard let time = dueTime else { return dueTime = now + Self.graceMilliseconds }
    guard now >= time else { return }
    let wait = try? host.status().waits.first { $0.knownReason == .notAdmitted }
    dueTime = wait == nil ? now + Self.graceMilliseconds : .max
    if let wait { host.reporter.notice(wait.sentence, event: wait.reason) }
  }
}
