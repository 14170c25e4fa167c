import CompactEncoding
import Testing

@testable import Autobase

/// What confirms a change of the indexers when they do not name the new core, as JavaScript nodes may not.
@Suite struct HandoverTests {
  /// Its view has the length of the others' view, so only a signature can tell them apart.
  private final class OddApplication: Application {
    private let usual = RecordedApplication()
    let viewNames = ["view"]

    func apply(_ nodes: [AppliedNode], _ host: ApplyHost) throws {
      guard nodes.first?.value.first == UInt8(ascii: "\"") else { return try usual.apply(nodes, host) }
      try host.view("view").append(nodes.map { $0.value.reversed() })
    }
  }

  /// Five indexers take a value, remove the last of them, and fall silent in the new core.
  ///
  /// - Returns: a reader that has got all of that at once, from their logs.
  private func reader(isSignedBefore: Bool, isOdd: Bool = false) throws -> Autobase {
    var cluster = try StoreCluster(6)
    let indexers = Array(0..<5)
    if isOdd { cluster.bases[5] = try Autobase(cluster.stores[5], OddApplication(), key: cluster.bases[0].key) }
    for i in 1..<5 { try cluster.bases[0].append(cluster.addition(of: i)) }
    try cluster.settle(indexers + [5])
    let (reader, old) = (cluster.bases[5], cluster.bases[0].systemKey)
    reader.usesHandovers = true
    try cluster.bases[0].append(cluster.value("ab"))
    if isSignedBefore { try cluster.settle(indexers) }
    try cluster.bases[0].append(cluster.removal(of: 4))
    for _ in 0..<10 {
      for i in indexers {
        try cluster.turn(i, from: indexers, acknowledges: false)
        if cluster.bases[i].systemKey == old { try cluster.bases[i].acknowledge() }
      }
    }
    try cluster.download(5, from: indexers)
    try reader.advance()
    try #require(reader.systemKey != old)
    try #require(try reader.view("view").length == 1)
    try #require(reader.signatures.sources.count { $0.logged.digest?.value != old } < 3, "too few name the new core")
    return reader
  }

  @Test(arguments: [false, true]) func signaturesInTheOldCoreConfirmOnlyTheSameBlocks(isOdd: Bool) throws {
    let reader = try reader(isSignedBefore: true, isOdd: isOdd)
    #expect(try (Handover(reader) != nil) == isOdd)
    #expect(try reader.view("view").signedLength == (isOdd ? 0 : 1))
  }

  @Test func silentIndexersConfirmNothing() throws {
    let reader = try reader(isSignedBefore: false)
    #expect(try Handover(reader) != nil)
    #expect(try reader.view("view").signedLength == 0)
  }
}
