/// The kinds of faults in a world.
public struct Faults: OptionSet, Sendable, Hashable {
  public let rawValue: UInt32
  public init(rawValue: UInt32) { self.rawValue = rawValue }

  /// A process ends and is started again with the same disk.
  public static let crash = Faults(rawValue: 1 << 0)
  /// A machine loses power, and with it commits that were not durable.
  public static let power = Faults(rawValue: 1 << 1)
  /// A connection ends, and frames in transit are lost.
  public static let disconnect = Faults(rawValue: 1 << 2)
  /// The network is split into two partitions for a while.
  public static let partition = Faults(rawValue: 1 << 3)
  /// Frames take up to seconds for a while.
  public static let lag = Faults(rawValue: 1 << 4)
  /// Commits on a disk take up to seconds for a while.
  public static let slow = Faults(rawValue: 1 << 5)
  /// A disk is full for a while.
  public static let full = Faults(rawValue: 1 << 6)
  /// The clocks are wrong, and run fast or slow.
  public static let skew = Faults(rawValue: 1 << 7)
  /// Two nodes have several connections at once.
  public static let duplicate = Faults(rawValue: 1 << 8)
  /// Writers are added and removed.
  public static let members = Faults(rawValue: 1 << 9)
  /// A node is lost permanently and replaced by a new one.
  public static let loss = Faults(rawValue: 1 << 10)
  /// A node continues from an old image of its disk, without a reboot by which it could notice.
  public static let rewind = Faults(rawValue: 1 << 11)
  /// A node loses its database but not its secrets, and is started again.
  public static let wipe = Faults(rawValue: 1 << 12)
  /// So many indexers are lost or disconnected that the others have no majority and must replace them.
  public static let quorum = Faults(rawValue: 1 << 13)
  /// A process stands still for a while, and callers repeat their calls at other nodes.
  public static let pause = Faults(rawValue: 1 << 14)
  /// A block of a node's copy of a version is damaged or lost.
  package static let rot = Faults(rawValue: 1 << 15)
  /// A machine reboots with an older image of its disk, and stays a member.
  package static let rollback = Faults(rawValue: 1 << 16)
  /// An older image of a disk starts beside the original.
  package static let clone = Faults(rawValue: 1 << 17)
  /// A node joins with an invitation.
  package static let invite = Faults(rawValue: 1 << 18)
  /// A node deletes its history before a signed state.
  package static let compact = Faults(rawValue: 1 << 19)

  /// The names of the faults on the command line.
  public static let names: [(name: String, fault: Faults)] = [
    ("crash", .crash), ("power", .power), ("disconnect", .disconnect), ("partition", .partition), ("lag", .lag),
    ("slow", .slow), ("full", .full), ("skew", .skew), ("duplicate", .duplicate), ("members", .members),
    ("loss", .loss), ("rewind", .rewind), ("wipe", .wipe), ("quorum", .quorum), ("pause", .pause), ("rot", .rot),
    ("rollback", .rollback), ("clone", .clone), ("invite", .invite), ("compact", .compact),
  ]

  public static let all = Faults(names.map(\.fault))

  /// Parses a list such as `crash,partition`, or `all` or `none`.
  ///
  /// - Returns: nil when a name is unknown.
  public init?(list: String) {
    self = []
    for word in list.split(separator: ",") {
      if word == "none" { continue }
      if word == "all" {
        formUnion(.all)
      } else if let found = Self.names.first(where: { $0.name == word }) {
        insert(found.fault)
      } else {
        return nil
      }
    }
  }

  /// The names of the faults in the set, as the command line accepts them.
  public var list: String {
    if self == .all { return "all" }
    return isEmpty ? "none" : Self.names.filter { contains($0.fault) }.map(\.name).joined(separator: ",")
  }
}
