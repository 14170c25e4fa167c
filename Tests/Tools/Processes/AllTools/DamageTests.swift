import Glibc
import JSON
import TestSupport
import Testing

/// Damage on the disk: a backup called verified has none, and the commands that the hints suggest repair it.
@Suite(.timeLimit(.minutes(3))) struct DamageTests {
  private static func flip(_ store: Store, _ column: String, at index: Int) throws {
    // Flips a bit of the tenth byte.
    try store.sql(
      """
      UPDATE blocks SET \(column) = CAST(substr(\(column), 1, 9) AS BLOB)
        || CASE substr(\(column), 10, 1) WHEN x'41' THEN x'42' ELSE x'41' END || substr(\(column), 11)
      WHERE (id & 0xffffffffff) = \(index)
      """)
    // The operator || returns a text.
    try store.sql("UPDATE blocks SET \(column) = CAST(\(column) AS BLOB) WHERE typeof(\(column)) = 'text'")
  }

  /// The commands between backticks in the hints.
  private static func commands(_ messages: String) -> [String] {
    messages.split(separator: "\n").filter { $0.contains("hint: `") }.compactMap {
      $0.split(separator: "`", omittingEmptySubsequences: false).dropFirst().first.map(String.init)
    }
  }

  @Test(arguments: ["value", "nodes"]) func suggestedCommandsRepairTheDamage(column: String) throws {
    let (near, key) = try ReplicateTests.store("events", lines: 300)
    let far = Store()
    _ = try far.log("create", "other")
    let (first, peer) = try ReplicateTests.listen(near, ["events"])
    #expect(try ReplicateTests.connect(far, peer, key).status == 0)
    #expect(try first.finish().status == 0)
    let whole = try near.log("cat", "events").output
    try Self.flip(near, column, at: 123)

    let file = near.folder.file("node.backup")
    let refused = try near.admin("backup", "--store", near.path, file)
    #expect(refused.status == 4 && refused.output.isEmpty)
    #expect(refused.messages.hasPrefix("registry-admin: error: the store is damaged: block 12"), "\(refused.messages)")
    #expect(refused.messages.contains(" of events\n"))
    #expect(access(file, F_OK) != 0)
    let piped = try near.admin("backup", "-")
    #expect(piped.status == 4 && piped.output.isEmpty)
    let exported = try near.log("export", "--output", near.folder.file("events.hca"))
    if column == "value" {
      #expect(exported.status == 4 && exported.messages.contains("block 123 of events is damaged"))
    } else {
      // An archive holds the blocks and their proofs, and does not need the damaged hash.
      #expect(exported.status == 0)
      #expect(try Store().log("import", "--dry-run", near.folder.file("events.hca")).status == 0)
    }
    #expect(try near.admin("doctor").text.contains("hc-log clear --damaged events"))

    // With `--allow-damage`, the backup is saved all the same, and a restore reports the damage.
    let saved = try JSON(parsing: near.admin("backup", "--allow-damage", "--json", file).output)
    #expect(saved["verified"] == false && saved["damage"]?.array?.count == 1)
    let target = near.folder.file("restored")
    for arguments in [["--dry-run"], []] {
      let result = try near.run("registry-admin", ["restore", "--store", target, file] + arguments)
      #expect(result.status == 4 && result.messages.contains(" of events\n"), "\(result.messages)")
      #expect(access(target, F_OK) != 0)
    }
    #expect(try near.admin("restore", "--store", target, "--allow-damage", file).status == 0)
    #expect(try near.log("verify", "--store", target).status == 0)

    let told = Self.commands(refused.messages)
    #expect(told.count == 3 && told.allSatisfy { $0.contains("--store \(near.path)") || $0.contains("--allow-damage") })
    let dry = try near.shell(told[0] + " --dry-run")
    #expect(dry.status == 0 && dry.text.hasPrefix("events: would "), "\(dry.messages)")
    #expect(try near.log("verify").status == 4)
    let cleared = try near.shell(told[0])
    #expect(cleared.status == 0, "\(cleared.messages)")
    #expect(try near.log("verify").status == 0)
    let (second, source) = try ReplicateTests.listen(far, [key])
    let fetched = try near.shell(told[1].replacing("KEY@ADDRESS", with: source))
    #expect(fetched.status == 0, "\(fetched.messages)")
    #expect(fetched.text.contains(column == "value" ? " 1 received" : " 0 received"), "\(fetched.text)")
    _ = try second.finish()
    #expect(try near.log("cat", "events").output == whole)
    #expect(try near.admin("backup", file).text.contains("verified"))
  }

  /// Flips a byte anywhere in the file. A backup called verified must then hold the original data. Otherwise, the
  /// damaged store can still be saved with `--allow-damage`.
  @Test func flippedByteIsReportedOrHarmless() throws {
    let store = try Store.withLog((0..<200).map { "record number \($0)" })
    try store.sql("PRAGMA wal_checkpoint(TRUNCATE)")
    let whole = try readFile(store.database)
    let expected = try store.log("cat", "events").output
    var random = SeededGenerator(seed: 31)
    let file = store.folder.file("backup")
    for round in 0..<25 {
      var bytes = whole
      // Keep the first page, which holds the schema; without it nothing can be read.
      let index = Int.random(in: 4096..<bytes.count, using: &random)
      bytes[index] ^= UInt8.random(in: 1...255, using: &random)
      try store.folder.write("store/store.db", bytes)
      let result = try store.admin("backup", file)
      let target = store.folder.file("restored \(round)")
      if result.status == 0 {
        #expect(try store.admin("restore", "--store", target, file).status == 0)
        #expect(try store.log("cat", "--store", target, "events").output == expected, "round \(round), byte \(index)")
      } else {
        #expect(result.status == 4, "round \(round), byte \(index): \(result.messages)")
        let saved = try store.admin("backup", "--allow-damage", file)
        #expect(saved.status == 0, "round \(round), byte \(index): \(saved.messages)")
        let restored = try store.admin("restore", "--allow-damage", "--store", target, file)
        #expect(restored.status == 0, "round \(round), byte \(index): \(restored.messages)")
      }
    }
  }

  @Test func damagedHeadIsNamedAndRepaired() throws {
    let store = try Store.withLog((0..<7).map { "\($0)" })
    _ = try store.log("create", "other")
    try Self.flip(store, "nodes", at: 6)
    let verified = try store.log("verify")
    #expect(verified.status == 4 && verified.messages.contains("1 of 2 logs is damaged"), "\(verified.messages)")
    #expect(try store.log("cat", "events").status == 4)
    #expect(try store.log("clear", "--damaged").text == "events: repaired 1 hash\n")
    #expect(try store.log("cat", "events").text == "0\n1\n2\n3\n4\n5\n6\n")
    try store.sql("UPDATE areas SET signature = zeroblob(length(signature)) WHERE length > 0")
    let lost = try store.log("clear", "--damaged", "events")
    #expect(lost.status == 4 && lost.messages.contains("does not match its signature"), "\(lost.messages)")
    #expect(try store.log("clear", "events").status == 2)
    #expect(try store.log("clear", "--damaged", "events", "3").status == 2)
  }

  @Test func doctorComparesTheSchema() throws {
    let store = Store()
    _ = try store.founded()
    let sound = try store.admin("doctor")
    #expect(sound.status == 0 && sound.text.contains("all tables and indexes are correct"))
    #expect(sound.text.contains("  sqlite    SQLite 3."))
    try store.sql(
      """
      CREATE TRIGGER evil AFTER INSERT ON blocks BEGIN UPDATE blocks SET value = x'00' WHERE id = new.id; END;
      CREATE TABLE notes(text);
      """)
    let result = try store.admin("doctor")
    #expect(result.status == 4 && result.text.contains("the trigger evil does not belong to a store"))
    #expect(result.text.contains("warn  schema    the table notes does not belong"))
    // The trigger has no effect, and is not part of a backup.
    _ = try store.log("create", "events")
    _ = try store.log("append", "events", input: Array("one\n".utf8))
    #expect(try store.log("cat", "events").text == "one\n")
    let file = store.folder.file("backup")
    #expect(try store.admin("backup", file).status == 0)
    let target = store.folder.file("restored")
    #expect(try store.admin("restore", "--store", target, file).status == 0)
    #expect(try store.admin("doctor", "--store", target).status == 0)
    let command = try #require(result.text.split(separator: "`").first { $0.hasPrefix("sqlite3 ") })
    #expect(try store.shell(String(command)).status == 0)
    #expect(try !store.admin("doctor").text.contains("evil"))
  }
}
