import ByteCoding
import Testing

@testable import RegistryNode

/// How a private node knows the members that send no cards, and the peers that it has turned away.
@Suite struct ServerKeysTests {
  private static func key(_ byte: UInt8) -> Fixed32 { Fixed32([UInt8](repeating: byte, count: 32))! }
  private let writer = key(1)
  private let first = key(2)
  private let second = key(3)

  private func naming(_ server: Fixed32, at time: UInt64, in keys: ServerKeys = ServerKeys()) -> ServerKeys {
    var keys = keys
    keys.name(server, for: writer, at: time)
    return keys
  }

  private func winners(_ a: ServerKeys, _ b: ServerKeys) -> [Fixed32?] {
    [(a, b), (b, a)].map { pair in
      var keys = pair.0
      keys.merge(pair.1)
      return keys.named(for: writer)
    }
  }

  @Test func theLaterKeyWinsInEitherOrderAlsoWithAWrongClock() {
    let old = naming(second, at: 100)
    #expect(winners(old, naming(first, at: 101)) == [first, first])
    #expect(winners(old, naming(first, at: 5, in: old)) == [first, first])
    #expect(winners(old, naming(first, at: 100)) == [second, second])
  }

  @Test func aGuessAdmitsNobodyAndIsNotPassedOn() {
    var keys = ServerKeys()
    keys.setGuess(second, for: writer)
    #expect(keys.guess(for: writer) == second && keys.named(for: writer) == nil)
    #expect(keys.named(among: [writer]).isEmpty)
    keys = naming(first, at: 0, in: keys)
    keys.setGuess(second, for: writer)
    #expect(keys.guess(for: writer) == nil && keys.named(for: writer) == first)
  }

  @Test func theLayoutIsThatOfTheReference() throws {
    let bytes: [UInt8] = [[1], writer.bytes, [7], first.bytes].flatMap(\.self)
    #expect(naming(first, at: 7).encoded() == bytes)
    #expect(try ServerKeys(decoding: bytes) == naming(first, at: 7))
  }

  @Test func theGuessIsThePeerThatSendsTheLogAndFetchesNothing() {
    func holder(_ server: Fixed32, sent: UInt64 = 0, fetched: UInt64 = 0) -> LogHolder {
      LogHolder(server: server, hasAll: true, sentCount: sent, fetchedCount: fetched)
    }
    #expect([holder(first, sent: 1), holder(second)].guess(after: nil, isRelied: false) == first)
    #expect([holder(second, sent: 9, fetched: 1)].guess(after: nil, isRelied: false) == nil)
    #expect([holder(second)].guess(after: first, isRelied: false) == first)
    #expect([holder(second, sent: 1)].guess(after: first, isRelied: false) == second)
    #expect([holder(second, sent: 1)].guess(after: first, isRelied: true) == first)
    #expect([holder(first, fetched: 1)].guess(after: first, isRelied: true) == nil)
  }

  @Test func passingStrangersDoNotDisplaceANodeThatComesBack() {
    var peers = RefusedPeers()
    for time: UInt64 in [0, 1] { peers.note(writer, at: "north:1", now: time) }
    for byte: UInt8 in 10..<20 { peers.note(Self.key(byte), at: "south:1", now: 2) }
    #expect(peers.recent(at: 3).map(\.server) == [1, 17, 18, 19].map(Self.key))
    #expect(peers.recent(at: 660_002).isEmpty)
  }
}
