internal import ByteCoding
internal import DHTRPC

/// The data that a node stores for others: servers that can be reached through it, peers that announced a topic, and
/// values.
///
/// All of it is in memory, and bounded. Commands that store something need a token, and take no more than one signature
/// check each.
///
/// Source: docs/reference/formats/hyperdht.md §2, §3.
struct PeerStore: Sendable {
  /// What the node does with a command.
  enum Answer: Equatable, Sendable {
    /// It answers, with a token and closer nodes unless the command only had to be carried out.
    case reply([UInt8]? = nil, isBare: Bool = false)
    /// It answers with an error and closer nodes.
    case refuse(UInt64)
    /// It stays silent.
    case ignore
  }

  /// A peer that announced its own key.
  struct Reachable: Sendable {
    /// Where the announcement came from: handshakes are forwarded there.
    var address: DHTAddress
    var record: PeerRecord
  }

  /// An announcement that its secret renews.
  private struct Renewable: Sendable {
    let target: Fixed32
    let record: PeerRecord
  }

  var reachable: AgingTable<Fixed32, Reachable>
  private(set) var topics: TopicTable
  private var bumps: AgingTable<Fixed32, UInt64>
  private var renewables: AgingTable<Fixed32, Renewable>
  private(set) var mutableValues: AgingTable<Fixed32, MutableValue>
  private(set) var immutableValues: AgingTable<Fixed32, [UInt8]>

  /// The Unix time when the node's clock was 0, in milliseconds. Without it no bumps are kept.
  private let unixTimeAtStart: UInt64?

  /// An announcement lives for 13 to 27 minutes.
  static let announcementPeriod: UInt64 = 800_000
  /// A value lives for 32 to 64 hours.
  static let valuePeriod: UInt64 = 32 * 3_600_000
  /// The longest value that is stored: an answer with it fits into a datagram.
  static let maximumValueCount = 1000
  /// How far in the future a bump may be.
  private static let bumpTolerance: UInt64 = 60_000

  init(limits: StoreLimits, unixTimeAtStart: UInt64?) {
    self.unixTimeAtStart = unixTimeAtStart
    reachable = AgingTable(capacity: limits.announcementCount, period: Self.announcementPeriod)
    topics = TopicTable(capacity: limits.announcementCount, period: Self.announcementPeriod)
    bumps = AgingTable(capacity: limits.announcementCount, period: Self.announcementPeriod)
    renewables = AgingTable(capacity: limits.announcementCount, period: Self.announcementPeriod)
    mutableValues = AgingTable(capacity: limits.valueCount, period: Self.valuePeriod)
    immutableValues = AgingTable(capacity: limits.valueCount, period: Self.valuePeriod)
  }

  /// Forgets old announcements and values.
  mutating func advance(to now: UInt64) {
    reachable.advance(to: now)
    topics.advance(to: now)
    bumps.advance(to: now)
    renewables.advance(to: now)
    mutableValues.advance(to: now)
    immutableValues.advance(to: now)
  }

  // MARK: Reading

  /// Answers FIND_PEER.
  func findPeer(_ target: Fixed32) -> Answer { .reply(reachable[target]?.record.encoded()) }

  /// Answers LOOKUP.
  func lookup(_ target: Fixed32, using generator: inout some RandomNumberGenerator) -> Answer {
    var peers = topics.records(topic: target, limit: LookupReply.maximumPeerCount, using: &generator)
    if peers.count < LookupReply.maximumPeerCount, let own = reachable[target] { peers.append(own.record) }
    guard !peers.isEmpty else { return .reply() }
    return .reply(LookupReply(peers: peers, bump: bumps[target] ?? 0).encoded())
  }

  /// Answers MUTABLE_GET: a value that is not older than the version in the request.
  func mutableValue(_ target: Fixed32, _ value: [UInt8]) -> Answer {
    var reader = Reader(value.span.bytes)
    guard let seq = try? reader.uint() else { return .ignore }
    return .reply(mutableValues[target].flatMap { $0.seq >= seq ? $0.encoded() : nil })
  }

  /// Answers IMMUTABLE_GET.
  func immutableValue(_ target: Fixed32) -> Answer { .reply(immutableValues[target]) }

  // MARK: Announcements

  /// Carries out ANNOUNCE.
  mutating func announce(
    _ message: AnnounceMessage, signable: AnnounceSignable, from address: DHTAddress, now: UInt64
  ) -> Answer {
    guard var record = message.peer else {
      return message.refresh.map { renew(with: $0, from: address, now: now) } ?? .ignore
    }
    guard signable.isSigned(message) else { return .ignore }
    // The signature covers the whole list.
    record.relayAddresses = Array(record.relayAddresses.prefix(PeerRecord.maximumRelayCount))
    let target = signable.target
    insert(record, target: target, from: address, now: now)
    if let refresh = message.refresh {
      renewables.set(Renewable(target: target, record: record), for: refresh, now: now)
    }
    if let unixTimeAtStart, message.bump > bumps[target] ?? 0,
      message.bump <= unixTimeAtStart + now + Self.bumpTolerance, DHTTarget.of(record.publicKey) != target
    {
      bumps.set(message.bump, for: target, now: now)
    }
    return .reply(isBare: true)
  }

  private mutating func insert(_ record: PeerRecord, target: Fixed32, from address: DHTAddress, now: UInt64) {
    if DHTTarget.of(record.publicKey) == target {
      reachable.set(Reachable(address: address, record: record), for: target, now: now)
      topics.remove(record.publicKey, topic: target)
    } else {
      topics.insert(record, topic: target, now: now)
    }
  }

  /// Renews an announcement with the secret whose hash it named. The secret is the hash of the next one.
  private mutating func renew(with secret: Fixed32, from address: DHTAddress, now: UInt64) -> Answer {
    let hash = DHTTarget.of(secret)
    guard let renewable = renewables[hash] else { return .ignore }
    insert(renewable.record, target: renewable.target, from: address, now: now)
    renewables.remove(hash)
    renewables.set(renewable, for: secret, now: now)
    return .reply(isBare: true)
  }

  /// Carries out UNANNOUNCE.
  mutating func unannounce(_ message: AnnounceMessage, signable: AnnounceSignable) -> Answer {
    guard let publicKey = message.peer?.publicKey, signable.isSigned(message, unannounce: true) else { return .ignore }
    topics.remove(publicKey, topic: signable.target)
    if DHTTarget.of(publicKey) == signable.target { reachable.remove(signable.target) }
    return .reply(isBare: true)
  }

  // MARK: Values

  /// Carries out MUTABLE_PUT.
  mutating func putMutable(_ message: MutablePutMessage, target: Fixed32, now: UInt64) -> Answer {
    let new = message.content
    guard DHTTarget.of(message.publicKey) == target else { return .ignore }
    guard new.value.count <= Self.maximumValueCount else { return .refuse(DHTErrorCode.unknownCommand) }
    guard new.isSigned(by: message.publicKey) else { return .ignore }
    if let old = mutableValues[target] {
      if new.seq < old.seq { return .refuse(ValueErrorCode.versionTooLow) }
      if new.seq == old.seq, new.value != old.value { return .refuse(ValueErrorCode.versionReused) }
    }
    mutableValues.set(new, for: target, now: now)
    return .reply()
  }

  /// Carries out IMMUTABLE_PUT.
  mutating func putImmutable(_ value: [UInt8], target: Fixed32, now: UInt64) -> Answer {
    guard value.count <= Self.maximumValueCount else { return .refuse(DHTErrorCode.unknownCommand) }
    guard DHTTarget.of(value) == target else { return .ignore }
    immutableValues.set(value, for: target, now: now)
    return .reply()
  }
}

/// The error numbers of HyperDHT in responses.
///
/// Source: docs/reference/formats/hyperdht.md §3.1.
public enum ValueErrorCode {
  /// Another value with the same version is stored.
  public static let versionReused: UInt64 = 16
  /// A value with a higher version is stored.
  public static let versionTooLow: UInt64 = 17
}

/// How much a node stores for others. Each number is that of a generation, and there may be two of them.
public struct StoreLimits: Sendable, Hashable {
  /// The most keys, and the most records of topics.
  public var announcementCount = 65_536
  /// The most mutable, and the most immutable values.
  public var valueCount = 32_768

  /// The limits of the reference.
  public init() {}
}
