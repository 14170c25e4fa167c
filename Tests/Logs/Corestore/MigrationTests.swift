import Hypercore
import TestSupport
import Testing

@testable import Corestore

@Suite struct MigrationTests {
  private let directory = TemporaryDirectory()

  private func open() throws -> Database {
    try Database(path: directory.path + "/store.db", mode: .create, busyTimeoutMilliseconds: 1000)
  }

  /// Each version is committed separately, so a failed or interrupted migration continues at the version that it
  /// reached.
  @Test func interruptedMigrationContinues() throws {
    do { _ = try Corestore(directory: directory.path).get(name: "log").append([[1]]) }
    let first = "CREATE TABLE added(x); INSERT INTO added VALUES(1)"
    let steps = [1: first, 2: "INSERT INTO added VALUES(2); INSERT INTO missing VALUES(1)"]
    #expect(throws: StoreError.self) { try SQLiteStorage.migrate(open(), to: 3, steps: steps) }
    #expect(try open().integer("PRAGMA user_version") == 2)
    #expect(try open().integer("SELECT count(*) FROM added") == 1)

    let mended = [1: first, 2: "INSERT INTO added VALUES(2)"]
    try SQLiteStorage.migrate(open(), to: 3, steps: mended)
    try SQLiteStorage.migrate(open(), to: 3, steps: mended)
    #expect(try open().integer("PRAGMA user_version") == 3)
    #expect(try open().integer("SELECT count(*) FROM added") == 2)
    #expect(try open().integer("SELECT count(*) FROM blocks") == 1)
    // The current program refuses a store that is newer than any of its own.
    try SQLiteStorage.migrate(open(), to: 4, steps: [3: "INSERT INTO added VALUES(3)"])
    #expect(throws: StoreError.newerSchema(path: directory.path + "/store.db", found: 4, supported: 3)) {
      try Corestore(directory: directory.path)
    }
  }

  @Test func versionWithoutAMigrationIsRefused() throws {
    do { _ = try Corestore(directory: directory.path) }
    #expect(throws: StoreError.self) { try SQLiteStorage.migrate(open(), to: 2, steps: [:]) }
    #expect(try open().integer("PRAGMA user_version") == 1)
  }
}
