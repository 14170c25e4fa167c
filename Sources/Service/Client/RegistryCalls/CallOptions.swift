import ByteCoding
package import Definitions

/// The options of a call, sent as a prefix of its method:
/// `[CONSISTENCY/][once/SERIES/NUMBER/][key/HASH/NUMBER/][expect/]METHOD`. A resolved key has `id` in place of `key`.
///
/// They are part of the method's name so that a node that does not know them refuses the call. The consistency `current` is
/// written `local/current`: the refusal of a node of release 0.6.0 then quotes other words than that of a JavaScript server.
package struct CallOptions: Sendable, Hashable {
  /// The error context that marks a refusal as replayed from an earlier write with the same idempotency key.
  package static let replayedContext = "replayed"

  package var consistency: Consistency
  /// The id of an idempotent write. If ``key`` is set too, the write is also looked up under this id.
  package var id: WriteID?
  package var key: WriteKey?
  /// Whether the caller understands an ``Expectation`` in place of a plain ticket.
  package var asksForExpectation = false
  /// Whether later writes of the same caller must not overtake this one. It is sent as `current-in-order`.
  package var keepsOrder = false
  /// Whether the caller of a `local` write will ask for its signature. It is sent as `local/awaited`.
  package var isAwaited = false
  /// False for a caller that sends a plain method name, and expects the method's plain reply.
  package private(set) var isStated = true

  /// No options at all, as the workshop's JavaScript client calls. A node then applies its own defaults to methods about records.
  package static let unstated = {
    var options = CallOptions(.current)
    (options.keepsOrder, options.isStated) = (true, false)
    return options
  }()

  private static let expectTerm = "expect/"
  private static let awaitedTerm = "awaited"
  private static let currentTerms = (single: "current", inOrder: "current-in-order")

  package init(_ consistency: Consistency = .local, id: WriteID? = nil, key: WriteKey? = nil) {
    (self.consistency, self.id, self.key) = (consistency, id, key)
  }

  package var countsOnce: Bool { id != nil || key != nil }

  /// Whether a successful call returns a ``MarkedReply``.
  package var hasMarkedReply: Bool { consistency == .current && isStated }

  /// Removes the options from a method name. A malformed prefix stays, and so makes the method unknown.
  package init(takenFrom method: inout String) {
    self.init()
    guard method.utf8.contains(UInt8(ascii: "/")) else { return }
    var parts = method.split(separator: "/", maxSplits: 8, omittingEmptySubsequences: false)[...]
    if let named = [Consistency.local, .signed, .fresh, .settled].first(where: { $0.description == parts[0] }) {
      consistency = named
      parts.removeFirst()
    }
    if parts.startIndex == 1, consistency == .local, parts.count > 1, let word = parts.first,
      word == Self.currentTerms.single || word == Self.currentTerms.inOrder
    {
      (consistency, keepsOrder) = (.current, word == Self.currentTerms.inOrder)
      parts.removeFirst()
    }
    if parts.startIndex == 1, consistency == .local, parts.count > 1, parts.first == Self.awaitedTerm[...] {
      isAwaited = true
      parts.removeFirst()
    }
    func take(_ word: String) -> (bytes: [UInt8], number: UInt64)? {
      guard parts.count > 3, case let words = Array(parts), words[0] == word,
        let bytes = Hex.decode(String(words[1])), bytes.count == WriteID.seriesSize,
        let number = UInt64(words[2]), number < WriteID.numberLimit
      else { return nil }
      parts.removeFirst(3)
      return (bytes, number)
    }
    id = take("once").map { WriteID(series: $0.bytes, number: $0.number) }
    key = take("key").map { WriteKey(hash: $0.bytes, number: $0.number) }
    key = key ?? take("id").map { WriteKey(resolved: WriteID(series: $0.bytes, number: $0.number)) }
    method = parts.joined(separator: "/")
    asksForExpectation = method.hasPrefix(Self.expectTerm)
    if asksForExpectation { method.removeFirst(Self.expectTerm.count) }
  }

  /// Parses the options that a node has not understood from its "unknown method" message, which quotes them.
  package init(leftIn message: String) {
    var name = message.split(separator: "'").dropFirst().joined()
    self.init(takenFrom: &name)
  }

  /// Whether an "unknown method" message is that of a node of release 0.6.0, which has understood all options before `current` or
  /// `awaited`.
  package static func lacksOnlyWaiting(_ message: String) -> Bool {
    let word = message.split(separator: "'").dropFirst().joined().prefix { $0 != "/" }
    return [currentTerms.single, currentTerms.inOrder, awaitedTerm].contains(String(word))
  }

  package func method(_ name: String) -> String {
    guard isStated else { return name }
    guard self != CallOptions() else { return RegistryMethod.isAboutRecords(name) ? "\(consistency)/\(name)" : name }
    let once = id.map { "once/\(Hex.encode($0.series))/\($0.number)/" } ?? ""
    let keyed = key.map { "\($0.isResolved ? "id" : "key")/\(Hex.encode($0.hash))/\($0.number)/" } ?? ""
    let expect = asksForExpectation ? Self.expectTerm : ""
    let level =
      switch consistency {
      case .local: isAwaited ? "local/\(Self.awaitedTerm)/" : ""
      case .current: "local/\(keepsOrder ? Self.currentTerms.inOrder : Self.currentTerms.single)/"
      default: "\(consistency)/"
      }
    return level + once + keyed + expect + name
  }
}
