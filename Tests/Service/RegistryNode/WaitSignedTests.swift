import Autobase
import CompactEncoding
import Registry
import RegistryNode
import Testing

@Suite struct WaitSignedTests {
  /// After a failure of its store a node reads its state again, and its graph is empty for a while.
  @Test func aNodeWithoutItsGraphTakesNothingForSigned() throws {
    let cluster = MemoryCluster(seed: 28)
    let (first, second) = (try cluster.add(), try cluster.add())
    cluster.connectAll()
    try first.node.base.append(RegistryOperation.addWriter(WriterKey(try #require(second.node.localKey))).encoded())
    first.driver.committed(at: cluster.now)
    #expect(try cluster.run { try first.node.base.status().indexers.count == 2 && second.node.base.isIndexer })
    try cluster.isolate(0)
    try first.put("open")
    let progress = CallState()
    #expect(try !progress.isSigned(by: first.node))
    try first.node.base.reload()
    #expect(try !progress.isSigned(by: first.node))
    first.driver.follow(at: cluster.now)
    try first.node.base.advance()
    cluster.connectAll()
    #expect(try cluster.run { try progress.isSigned(by: first.node) })
    #expect(try first.status().signedLength == first.status().viewLength)
  }
}
