import Basics
import RegistryNode

/// Notices that others keep calling a node's address, and expect another server key there.
///
/// That happens when a member's machine is installed again and creates a new database: the other members still dial its
/// address. A caller hangs up as soon as it sees the wrong key, and before it shows its own. So the node learns only
/// when the calls come, and not who makes them.
struct MisdirectedCalls {
  /// A longer pause ends a series of calls. A member tries again after 30 seconds at the latest.
  static let pauseMilliseconds = TimeScale.scaled(UInt64(60_000))
  /// A series counts once it has so many calls and has lasted so long, which one mistyped command does not reach.
  static let leastCount = 3
  static let leastMilliseconds = TimeScale.scaled(UInt64(10_000))

  static let wait = NodeWait(
    .wrongDatabase,
    "an operator: this node may have created a new, empty database by mistake. It has no writes and no "
      + "other member, and callers keep expecting a different server key at its address. If this machine "
      + "used to be a member of the callers' database, stop the node, move its store aside, and start the "
      + "node with --no-create --join INVITATION (run `registry-admin invite` at a member to get one). "
      + "Otherwise, correct the key or address that the callers use")

  private var count = 0
  private var firstTime: UInt64 = 0
  private var lastTime: UInt64 = 0

  mutating func note(at now: UInt64) {
    if count == 0 || hasEnded(at: now) {
      count = 0
      firstTime = now
    }
    count += 1
    lastTime = now
  }

  func persist(at now: UInt64) -> Bool {
    count >= Self.leastCount && lastTime >= firstTime + Self.leastMilliseconds && !hasEnded(at: now)
  }

  private func hasEnded(at now: UInt64) -> Bool { now > lastTime + Self.pauseMilliseconds }
}
