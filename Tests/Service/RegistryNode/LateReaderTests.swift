import Autobase
import ByteCoding
import Corestore
import Hypercore
import Registry
import RegistryNode
import TestSupport
import Testing

@Suite struct LateReaderTests {
  /// The unsigned end of a view lies in a draft, which the node removes when all of it is signed.
  @Test func aSnapshotOfAnotherProcessOutlivesTheSignature() throws {
    let folder = TemporaryDirectory()
    let cluster = MemoryCluster(seed: 29)
    let (first, second) = (try cluster.add(Corestore(directory: folder.path)), try cluster.add())
    cluster.connectAll()
    try cluster.append(.addWriter(#require(second.node.localKey).bytes), at: 0)
    try cluster.settle()
    try cluster.split()
    try first.put("open")
    let reader = try RegistryNode(Corestore(directory: folder.path, options: StoreOptions(isReadOnly: true)))
    let snapshot = try reader.base.view(RegistryView.name).snapshot()
    first.driver.committed(at: cluster.now)
    cluster.connectAll()
    try cluster.settle()
    #expect(try RegistryView(snapshot).get("open") != nil)
  }
}
