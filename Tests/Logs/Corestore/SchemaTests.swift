import CSQLite
import Corestore
import Hypercore
import TestSupport
import Testing

/// Foreign objects in the file of a store are reported, have no effect, and are removed by a repair.
@Suite struct SchemaTests {
  private let directory = TemporaryDirectory()

  private func sql(_ text: String) throws {
    var handle: OpaquePointer?
    defer { sqlite3_close_v2(handle) }
    let file = directory.path + "/store.db"
    guard sqlite3_open(file, &handle) == SQLITE_OK, sqlite3_exec(handle, text, nil, nil, nil) == SQLITE_OK else {
      throw CommandError(String(cString: sqlite3_errmsg(handle)))
    }
  }

  private func store() throws -> Corestore { try Corestore(directory: directory.path) }

  @Test func newStoreMatchesTheSchema() throws {
    #expect(try store().schemaDifferences() == [])
    // SQLite's own tables are not a difference.
    try sql("ANALYZE")
    #expect(try store().schemaDifferences() == [])
    #expect(try Corestore.restoreSchema(directory: directory.path) == [])
  }

  @Test func foreignTriggersDoNotRun() throws {
    _ = try store().get(name: "log")
    try sql(
      """
      CREATE TRIGGER evil AFTER INSERT ON blocks BEGIN UPDATE blocks SET value = x'00' WHERE id = new.id; END;
      CREATE VIEW look AS SELECT count(*) FROM blocks;
      CREATE TABLE "their ""own"" one"(a);
      """)
    let store = try store()
    let log = try store.get(name: "log")
    try log.append([[1, 2, 3]])
    #expect(try log.block(at: 0) == [1, 2, 3] && log.audit().isSound)
    let names = try store.schemaDifferences().map(\.description)
    #expect(
      names == [
        "the SQLite trigger evil was not created by hypertools", "the SQLite view look was not created by hypertools",
        "the SQLite table their \"own\" one was not created by hypertools",
      ])
    #expect(try Corestore.restoreSchema(directory: directory.path).count == 3)
    #expect(try store.schemaDifferences() == [])
    #expect(try log.block(at: 0) == [1, 2, 3])
  }

  /// Because of a foreign unique index, SQLite would delete blocks.
  @Test func foreignUniqueIndexesAreRefused() throws {
    try store().get(name: "log").append([[1], [2]])
    try sql("CREATE UNIQUE INDEX once ON blocks(value)")
    do {
      _ = try store()
      Issue.record("it was opened")
    } catch let error as StoreError {
      #expect(error.description.contains("DROP INDEX \"once\""))
    }
    #expect(try Corestore(directory: directory.path, options: StoreOptions(isReadOnly: true)).cores().count == 1)
    try sql("DROP INDEX \"once\"")
    #expect(try store().get(name: "log").length == 2)
  }

  @Test func changedTablesAreRebuilt() throws {
    var store = try store()
    let log = try store.get(name: "log")
    try log.append((0..<100).map { [UInt8($0)] })
    try log.session(named: "draft").append([[7]])
    try log.deleteDraft(named: "draft")
    let last = try store.context.storage.area(store.cores()[0].area)
    try sql(
      """
      ALTER TABLE blocks ADD COLUMN note TEXT DEFAULT 'x'; ALTER TABLE areas ADD COLUMN note;
      DROP INDEX aliases_core; DROP INDEX areas_draft; CREATE INDEX areas_draft ON areas(core);
      """)
    store = try self.store()
    let found = try store.schemaDifferences()
    #expect(
      Set(found.map { "\($0.kind) \($0.name)" }) == [
        "changed blocks", "changed areas", "missing aliases_core", "changed areas_draft",
      ])
    #expect(try Corestore.restoreSchema(directory: directory.path) == found)
    store = try self.store()
    #expect(try store.schemaDifferences() == [] && store.health().problems.isEmpty)
    let restored = try store.get(name: "log")
    #expect(try (0..<100).map { try restored.block(at: $0) } == (0..<100).map { [UInt8($0)] })
    // Ids are never reused.
    _ = try restored.session(named: "draft")
    let draft = try #require(try store.context.storage.drafts(of: store.cores()[0].id).first)
    #expect(draft.id.rawValue > (last?.id.rawValue ?? 0) + 1)
  }

  @Test func missingTableIsDamage() throws {
    _ = try store()
    try sql("DROP TABLE user_data")
    #expect(throws: StoreError.self) { try Corestore.restoreSchema(directory: directory.path) }
  }
}
