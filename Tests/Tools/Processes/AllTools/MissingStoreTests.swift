import TestSupport
import Testing

/// When there is no store, the hint names the command that creates the right kind.
@Suite struct MissingStoreTests {
  @Test(arguments: [
    ("rpc-serve", ["--listen", "127.0.0.1:0"], "registry-admin init"), ("hdb-view", ["info"], "registry-admin init"),
    ("ab-linearize", ["status"], "registry-admin init"), ("registry-admin", ["status"], "registry-admin init"),
    ("hc-log", ["ls"], "hc-log create"), ("hdb-view", ["info", "--view", "events"], "hc-log create"),
  ])
  func hintNamesTheRightCommand(tool: String, arguments: [String], command: String) throws {
    let result = try Store().run(tool, arguments)
    #expect(result.status == 7)
    #expect(result.messages.contains("hint: `\(command)"), "\(result.messages)")
  }

  @Test(arguments: [["ls"], ["create", "log"]]) func storeOfNodeJSIsNamed(arguments: [String]) throws {
    let folder = TemporaryDirectory()
    _ = try folder.write("CORESTORE", [])
    let result = try Store().run("hc-log", arguments + ["--store", folder.path])
    #expect(result.messages.contains("docs/javascript.md"), "\(result.messages)")
  }
}
