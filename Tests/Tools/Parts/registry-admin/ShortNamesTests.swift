import ArgumentParser
import ByteCoding
import HypercoreCrypto
import RegistryNode
import Testing
import ToolKit

@testable import registry_admin

@Suite struct ShortNamesTests {
  private let keys = (1...4).map { Fixed32([UInt8](repeating: $0, count: 32))! }

  private func names(_ given: String?..., removed: Set<Fixed32> = []) throws -> ShortNames {
    let nodes = zip(keys, given).map { key, name in
      var node = LiveStatus.Node(key: key, card: nil)
      node.name = name
      return node
    }
    return ShortNames(nodes, removed: removed, try OutputOptions.parse([]))
  }

  @Test func keysThatAPersonCopiesStayWhole() throws {
    let names = try names("a", nil)
    let texts = keys.map { KeyIdentifier.encode($0) }
    #expect(names.shortened("\(texts[0]) (a), \(texts[1]): up") == "a, \(texts[1].prefix(8)): up")
    #expect(names.shortened("\(texts[0])@host:1 (a): refused") == "a at host:1: refused")
    let copied = ["run `registry-admin confirm \(texts[0])`", "with --peer \(texts[0])@host:1", "by \(texts[3])"]
    for text in copied + ["/srv/\(texts[0]), 1 KiB", "/srv/db-\(texts[0])", "in \(texts[0])/secrets"] {
      #expect(names.shortened(text) == text)
    }
  }

  @Test func namelessNodesWithTheSameShortKeyKeepTheirKeys() throws {
    let twins = [1, 2].map { Fixed32([UInt8](repeating: 7, count: 31) + [$0])! }
    let nodes = twins.map { LiveStatus.Node(key: $0, card: nil) }
    let names = ShortNames(nodes, removed: [], try OutputOptions.parse([]))
    #expect(twins.map { names[$0] } == twins.map { KeyIdentifier.encode($0) })
  }

  @Test func aRemovedMemberLeavesItsNameToItsSuccessor() throws {
    let names = try names("c", "c", "d", "d", removed: [keys[0]])
    let starts = keys.map { KeyIdentifier.encode($0).prefix(4) }
    #expect(keys.map { names[$0] } == ["c~\(starts[0])", "c", "d~\(starts[2])", "d~\(starts[3])"])
  }
}
