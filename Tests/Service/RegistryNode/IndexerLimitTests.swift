import Autobase
import CompactEncoding
import Corestore
import Registry
import RegistryNode
import Testing

@Suite struct IndexerLimitTests {
  private func writer(_ number: UInt8) -> WriterKey { WriterKey(Fixed32([UInt8](repeating: number, count: 32))!) }

  /// Other programs and earlier versions have no limit, and all nodes must compute the same view.
  @Test func registryWithMoreIndexersKeepsWorking() throws {
    let node = try RegistryNode(Corestore.inMemory())
    try node.base.append((1...14 as ClosedRange<UInt8>).map { RegistryOperation.addWriter(writer($0)).encoded() })
    #expect(try node.members().count == 15)
    func isRefused(_ operations: RegistryOperation...) throws -> Bool {
      try TooManyIndexers(after: operations, in: node) != nil
    }
    #expect(try isRefused(.addWriter(writer(20))))
    #expect(try !isRefused(.addWriter(writer(1))))
    #expect(try !isRefused(.removeWriter(writer(1))))
    #expect(try !isRefused(.removeWriter(writer(1)), .addWriter(writer(20))))
    #expect(try isRefused(.removeWriter(writer(21)), .addWriter(writer(20))))
  }
}
