import Autobase
import ByteCoding
import Corestore
import Registry
import RegistryNode
import TestSupport
import Testing

/// What a stage reads while another one changes the view.
@Suite struct StageReadTests {
  @Test func theDefinitionIsFoundAfterTheTipWasReplaced() throws {
    let definition = try Bank.definition()
    let cluster = try MemoryCluster(seed: 1, of: definition, count: 1)
    let directory = TemporaryDirectory()
    let key = try #require(cluster.add(Corestore(directory: directory.path)).node.localKey)
    cluster.connectAll()
    try cluster.append(.addWriter(key.bytes), at: 0)
    try cluster.settle()
    try cluster.split()
    for id in 0..<40 { cluster.call(at: id % 2, "put-account", Bank.account(id)) }

    let stage = try RegistryNode(
      Corestore(directory: directory.path), bootstrap: nil, founding: nil, programs: nil, applier: .stage)
    cluster.call(at: 1, "put-account", Bank.account(40))
    try stage.base.refresh()
    try #require(!stage.records.knowsDefinition)
    cluster.connectAll()
    try cluster.settle()
    #expect(try stage.definition().hash == definition.hash)
  }
}
