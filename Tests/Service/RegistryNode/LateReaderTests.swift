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

  /// Four blocks have one root, so the roots alone do not show that the first three have stayed.
  @Test(arguments: [true, false], [true, false])
  func signedBlocksOutliveUnsignedOnes(deletesDraft: Bool, replacesSigned: Bool) throws {
    let folder = TemporaryDirectory()
    let store = try Corestore(directory: folder.path)
    let log = try store.get(name: "view")
    try log.append([[0], [1], [2]])
    let draft = try log.session(named: "batch")
    try draft.append([[3]])
    let reader = try Corestore(directory: folder.path, options: StoreOptions(isReadOnly: true))
    let snapshot = try reader.get(key: log.key, isReadOnly: true).session(named: "batch").snapshot()

    if deletesDraft { try log.deleteDraft(named: "batch") }
    let changed = deletesDraft ? log : draft
    try changed.truncate(to: replacesSigned ? 2 : 3)
    try changed.append([[8], [9]])
    if replacesSigned {
      #expect(throws: SessionError.self) { try snapshot.block(at: 2) }
    } else {
      #expect(try (0..<3).map(snapshot.block) == [[0], [1], [2]])
      #expect(throws: SessionError.snapshotNotAvailable(index: 3)) { try snapshot.block(at: 3) }
    }
  }
}
