import ByteCoding
import Testing

@testable import TransportToolKit

/// What `--dht public` means. Nothing is sent.
@Suite struct DHTChoiceTests {
  @Test func publicNodesAreThreeHosts() {
    #expect(Set(DHTChoice.publicNodes.map(\.host)).count == 3)
    #expect(DHTChoice.publicNodes.allSatisfy { $0.port == 49737 && $0.host.bits >> 24 != 127 })
  }
}
