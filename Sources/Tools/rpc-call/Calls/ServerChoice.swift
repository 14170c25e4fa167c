import ByteCoding
import RegistryClient

/// Decides whether a run with several servers uses the server of the present connection, or looks for one with a majority.
struct ServerChoice {
  /// How long a sign of a majority counts. After that, further writes wait for a new one.
  private static let trustMilliseconds: UInt64 = 1_000
  /// How long to stay with a server without a majority before the others are tried again.
  private static let stayMilliseconds: UInt64 = 10_000

  private var search: MajoritySearch<Fixed32>
  private var chosen: (connection: Int, until: UInt64, hasMajority: Bool)?
  /// The last connection that was left because its server has no majority.
  private var left: Int?

  init(serverCount: Int) { search = MajoritySearch(serverCount: serverCount) }

  /// Whether a server without a majority is kept in reserve while the others are tried.
  var hasReserve: Bool { left != nil }

  func allowsWrites(on connection: Int, at now: UInt64) -> Bool {
    chosen.map { $0.connection == connection && now < $0.until } == true
  }

  func hasSettled(on connection: Int) -> Bool { chosen.map { $0.connection == connection && !$0.hasMajority } == true }

  mutating func noteMajority(on connection: Int, at now: UInt64) {
    choose(connection, until: now + Self.trustMilliseconds, hasMajority: true)
  }

  /// Notes that the server has accepted a write without a majority.
  mutating func noteAcceptance() { if chosen?.hasMajority == true { chosen = nil } }

  /// Has the next write wait for the server's terms, whatever earlier calls have shown.
  mutating func forget() { chosen = nil }

  mutating func noteFailure(of server: Fixed32) { search.noteTried(server) }

  /// Whether to use a server that has just shown that it has no majority.
  mutating func settles(for server: Fixed32, on connection: Int, at now: UInt64) -> Bool {
    if hasSettled(on: connection), allowsWrites(on: connection, at: now) { return true }
    guard left != connection, search.settles(for: server) else {
      (chosen, left) = (nil, connection)
      return false
    }
    choose(connection, until: now + Self.stayMilliseconds, hasMajority: false)
    return true
  }

  private mutating func choose(_ connection: Int, until: UInt64, hasMajority: Bool) {
    (chosen, left) = ((connection, until, hasMajority), nil)
    search.reset()
  }
}
