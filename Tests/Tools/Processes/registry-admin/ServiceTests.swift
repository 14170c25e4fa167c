import Glibc
import TestSupport
import Testing

/// What operators do to a node that runs as a service.
@Suite struct ServiceTests {
  @Test(.enabled("only root can give files away") { geteuid() == 0 })
  func filesThatRootMakesBelongToTheOwnerOfTheStore() throws {
    let result = try Store().shell(
      """
      set -e
      install -d -m 700 -o 1234 store restored
      { registry-admin init; hc-drive create drive; registry-admin backup backup
        registry-admin restore --store restored backup; } >/dev/null
      find store restored ! -uid 1234
      """)
    #expect(result.status == 0 && result.text.isEmpty, "\(result.text) \(result.messages)")
  }

  @Test func serverOfLogsOutlivesItsTerminal() throws {
    let store = Store()
    #expect(try store.log("create", "log").status == 0)
    let server = try DriveServer(store, program: ["hc-log", "replicate", "--live"])
    server.process.signal(SIGHUP)
    try server.stop()
  }
}
