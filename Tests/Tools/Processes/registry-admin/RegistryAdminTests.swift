import JSON
import TestSupport
import Testing

@Suite struct RegistryAdminTests {
  @Test func initSurvivesKills() throws {
    let trial = Store()
    for moment in try trial.command("registry-admin", ["init"]).moments(15) {
      let store = Store()
      try store.command("registry-admin", ["init"]).runKilled(after: moment)
      #expect(try store.admin("init").status == 0)
      #expect(try store.status()["waits"] == [])
      #expect(try store.admin("doctor").status == 0)
    }
  }

  @Test func frozenLogsAreReported() throws {
    let cluster = try RegistryCluster(2)
    try cluster[0].store.sql("UPDATE cores SET frozen = 1 WHERE key = x'\(cluster[1].key)'")
    let doctor = try cluster[0].admin("doctor")
    #expect(doctor.status == 4)
    #expect(
      doctor.text.contains("two conflicting histories of it were signed, so it is frozen and accepts no more blocks"))
    let status = try cluster[0].store.status()
    let wait = try #require(status["waits"]?.array?.first { $0["reason"] == "frozen" })
    #expect(wait["from"]?[0]?.string == cluster[1].name)
    #expect(try cluster[0].admin("status").text.contains("writer, frozen"))
  }

  @Test func flippedPagesAreDetected() throws {
    let store = Store()
    _ = try store.founded()
    _ = try store.admin("add-writer", strangerKey)
    try store.sql("PRAGMA wal_checkpoint(TRUNCATE)")
    let whole = try readFile(store.database)
    let size = 4096
    #expect(whole.count % size == 0 && whole.count > size)
    for page in 0..<whole.count / size {
      var bytes = whole
      for i in page * size..<(page + 1) * size { bytes[i] ^= 0xff }
      try store.folder.write("store/store.db", bytes)
      let result = try store.admin("doctor")
      #expect(result.status == 4, "page \(page): \(result.text)")
      #expect(result.text.contains("fail  "))
      for verb in [["status"], ["init"], ["add-writer", strangerKey]] {
        let status = try store.run("registry-admin", verb).status
        // A command may succeed if it does not read the damaged part.
        #expect([0, 4].contains(status), "page \(page), \(verb): \(status)")
        try store.folder.write("store/store.db", bytes)
      }
    }
  }

  @Test(.enabled(if: Store.mount != nil, "mounting needs root or user name spaces"))
  func readOnlyFolderIsReported() throws {
    let store = Store()
    _ = try store.founded()
    try store.sql("PRAGMA wal_checkpoint(TRUNCATE)")
    let result = try store.shell(
      """
      mkdir empty
      \(Store.mount!) bash -c '
        for folder in store empty; do mount --bind $folder $folder && mount -o remount,ro,bind $folder; done
        registry-admin doctor >findings; echo $?
        registry-admin status >/dev/null; echo $?
        registry-admin add-writer \(strangerKey); echo $?
        registry-admin init --storage empty/store; echo $?
        registry-admin schema build empty/spec --from \(checkout)/examples/registry-schema.json; echo $?
      '
      grep -c "^fail  folder" findings
      """)
    #expect(result.text == "7\n0\n7\n7\n7\n1\n", "\(result.messages)")
    #expect(result.messages.contains("cannot be written"))
    #expect(try store.admin("doctor").status == 0)
  }
}

/// The key of a writer that does not exist.
let strangerKey = String(repeating: "y", count: 51) + "o"

extension Store {
  func admin(_ arguments: String...) throws -> Command.Result { try run("registry-admin", arguments) }

  /// Creates a registry, or opens it, and returns its keys.
  func founded() throws -> JSON {
    let result = try admin("init", "--json")
    if result.status != 0 { throw CommandError("init: \(result.messages)") }
    return try JSON(parsing: result.output)
  }

  func status() throws -> JSON {
    let result = try admin("status", "--json")
    if result.status != 0 { throw CommandError("status: \(result.messages)") }
    return try JSON(parsing: result.output)
  }

  /// The command prefix with which a test can mount a file system: as root or in a user namespace; nil when it cannot.
  static let mount: String? = ["unshare -m", "unshare -Urm"].first { way in
    (try? Store().shell("\(way) mount -t tmpfs none .").status) == 0
  }
}
