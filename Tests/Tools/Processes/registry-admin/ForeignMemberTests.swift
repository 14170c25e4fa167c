import Autobase
import CompactEncoding
import Hypercore
import HypercoreCrypto
import Registry
import RegistryNode
import TestSupport
import Testing

/// Members that may run another program, which would stop at an operation that it does not know.
@Suite struct ForeignMemberTests {
  /// Commands that change the store next to a running node refuse, too, and explain this before they change anything.
  @Test func memberChangesNeedConfirmation() throws {
    let cluster = try RegistryCluster(3)
    #expect(try cluster[0].admin("remove-writer", cluster[2].name, "--dry-run").status == 0, "no node ever ran here")
    let server = try Server(cluster[0].store)
    let length = cluster[0].node.base.local?.length
    for arguments in [
      ["remove-writer", cluster[2].name], ["rotate", cluster[2].name, strangerKey, "--force"],
      ["remove-writer", cluster[2].name, "--dry-run"],
    ] {
      let result = try cluster[0].store.run("registry-admin", arguments)
      #expect(result.status == 5, "\(arguments)")
      #expect(result.messages.contains(cluster[1].name), "\(result.messages)")
      // `rotate` replaces a lost member, which has no running program that could stop.
      #expect(result.messages.contains(cluster[2].name) == (arguments[0] == "remove-writer"))
      #expect(result.messages.contains("may not support the operation remove-writer"))
    }
    #expect(cluster[0].node.base.local?.length == length)
    #expect(try cluster[0].admin("confirm", cluster[1].name, cluster[2].name).status == 0)
    // The command waits a while for votes, which never come.
    let removed = try cluster[0].store.run(
      "registry-admin", ["remove-writer", cluster[2].name], environment: ["HYPERTOOLS_TIME_SCALE": "0.1"])
    #expect(removed.status == 0, "\(removed.messages)")
    try server.stop()
  }
}
