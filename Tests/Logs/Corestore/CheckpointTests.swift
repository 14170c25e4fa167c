import CSQLite
import Glibc
import Hypercore
import Pipelines
import Synchronization
import TestDisk
import TestSupport
import Testing

@testable import Corestore

/// Copying pages from the write-ahead log to the database file while other connections write and read.
@Suite struct CheckpointTests {
  /// The program that copies or writes: this library, or another program that leaves both to SQLite.
  enum Program: CaseIterable {
    case ours, other
  }

  /// While one connection copies, another one commits, at each call of the first in turn. Two other programs lose
  /// commits that way, if their version of SQLite does. No commit is ever lost when this library is one of the two.
  @Test(arguments: Program.allCases, Program.allCases)
  func commitsDuringACheckpointAreKept(copier: Program, writer: Program) throws {
    var (lost, tried) = (0, 0)
    for isSecond in [true, false] {
      for call in 0... {
        let run = try CopyRun(copier: copier, writer: writer, isSecond: isSecond, call: call)
        if run.stored != run.committed { lost += 1 }
        guard run.wasInterrupted else { break }
        tried += 1
      }
    }
    #expect(tried > 20)
    if copier == .other && writer == .other {
      #expect((lost > 0) == SQLiteLibrary.losesCommits, "\(lost) of \(tried)")
    } else {
      #expect(lost == 0, "\(lost) of \(tried)")
    }
  }

  private func open(_ directory: String) throws -> (SQLiteStorage, Corestore) {
    let storage = try SQLiteStorage(directory: directory, options: StoreOptions(durability: .normal))
    storage.gauge.limit = 64
    return (storage, try Corestore(storage: storage, secrets: MemorySecrets()))
  }

  @Test func logRestartsUnlessAReaderUsesIt() throws {
    let directory = TemporaryDirectory()
    let (storage, store) = try open(directory.path)
    let log = try store.get(name: "log")
    let block = [UInt8](repeating: 7, count: 10_000)
    var longest: UInt32 = 0
    func write(_ count: Int) throws {
      for _ in 0..<count {
        try log.append([block])
        longest = max(longest, storage.database.walIndex?.length ?? 0)
      }
    }
    try write(200)
    #expect(longest < 100)
    let reader = try Corestore(directory: directory.path, options: StoreOptions(isReadOnly: true))
    try reader.read {
      #expect(try reader.get(name: "log").length == 200)
      try write(100)
      #expect(try reader.get(name: "log").length == 200)
    }
    #expect(longest > 300)
    // Without readers the log restarts soon.
    while storage.database.walIndex?.length ?? 0 > 100, log.length < 2000 { try write(1) }
    #expect(log.length < 2000)
    #expect(try reader.get(name: "log").length == log.length)
    #expect(try store.health().problems.isEmpty)
  }

  @Test func logOfSmallDurableCommitsRestartsEarly() throws {
    let directory = TemporaryDirectory()
    let storage = try SQLiteStorage(directory: directory.path)
    let log = try Corestore(storage: storage, secrets: MemorySecrets()).get(name: "log")
    let count = Checkpoint.Gauge.syncLimit + 10
    for _ in 0..<count { try log.append([[1]]) }
    #expect(try #require(storage.database.walIndex).length < count)
    #expect(try Corestore(directory: directory.path).get(name: "log").length == UInt64(count))
  }

  /// Some reader always uses the log. Writers wait until a moment without one.
  @Test func logRestartsDespiteConstantReaders() throws {
    let directory = TemporaryDirectory()
    let (storage, store) = try open(directory.path)
    let log = try store.get(name: "log")
    let readers = try (0..<3).map { _ in try ReadingThread(directory.path) }
    defer { for reader in readers { reader.stop() } }
    for reader in readers { reader.waitForRead() }
    var starts = 0
    var before: UInt32 = 0
    while starts < 3 {
      try log.append([[UInt8](repeating: 7, count: 10_000)])
      let length = storage.database.walIndex?.length ?? 0
      if length < before { starts += 1 }
      before = length
      try #require(log.length < 20_000)
    }
  }

  @Test func faultySQLiteVersionsAreKnown() {
    for version in [3_007_000, 3_040_001, 3_044_005, 3_045_000, 3_050_006, 3_051_000, 3_051_002] {
      #expect(SQLiteLibrary.losesCommits(version))
    }
    for version in [3_006_023, 3_044_006, 3_050_007, 3_051_003, 3_052_000, 4_000_000] {
      #expect(!SQLiteLibrary.losesCommits(version))
    }
    #expect(SQLiteLibrary.version.hasPrefix("3."))
  }
}

/// Two connections: one copies the log, and the other commits during one of its calls.
private struct CopyRun {
  let committed: Int
  let stored: Int
  let wasInterrupted: Bool

  /// - Parameter isSecond: whether everything was copied just before.
  init(copier: CheckpointTests.Program, writer: CheckpointTests.Program, isSecond: Bool, call: Int) throws {
    let directory = TemporaryDirectory()
    let disk = TestDisk("copy-\(copier)-\(writer)-\(isSecond)-\(call)")
    let path = directory.path + "/store.db"
    var options = StoreOptions(durability: .normal, busyTimeoutMilliseconds: 0)
    options.fileSystem = disk.name
    let storage = try SQLiteStorage(directory: directory.path, options: options)
    func connect() throws -> Database {
      try Database(path: path, mode: .write, busyTimeoutMilliseconds: 0, fileSystem: disk.name)
    }
    let (other, copying) = (try connect(), try connect())
    for database in [other, copying] { try database.execute("PRAGMA wal_autocheckpoint = 0; SELECT 1 FROM meta") }
    var (number, committed, wasInterrupted) = (0, 0, false)
    func write() throws {
      number += 1
      let value = [UInt8](repeating: 7, count: 3000)
      switch writer {
      case .other: try other.execute("INSERT INTO user_data VALUES(1, 'value \(number)', zeroblob(3000))")
      case .ours:
        try storage.beginWrite(.relaxed)
        do {
          try storage.setUserData("value \(number)", value, in: AreaID(rawValue: 1))
          try storage.commit()
        } catch {
          storage.rollback()
          throw error
        }
      }
      committed += 1
    }
    for _ in 0..<20 { try write() }
    if isSecond { try other.copyLog() }
    disk.interrupt(after: call) {
      wasInterrupted = true
      // The writer may have to wait. Then it has not written.
      try? write()
    }
    switch copier {
    case .other: try copying.copyLog()
    case .ours: try Checkpoint(database: copying, index: #require(copying.walIndex)).run(patience: .zero)
    }
    disk.cancelInterruption()
    for _ in 0..<5 { try write() }
    stored = (try? Int(connect().integer("SELECT count(*) FROM user_data") ?? 0)) ?? -1
    (self.committed, self.wasInterrupted) = (committed, wasInterrupted)
  }
}

/// Reads continuously, a few milliseconds at a time.
private final class ReadingThread: @unchecked Sendable {
  private let started = Semaphore()
  private let ended = Semaphore()
  private let isStopped = Atomic(false)

  init(_ directory: String) throws {
    try WorkerThread.detach(stackByteCount: 8 << 20) { [self] in
      let store = try? Corestore(directory: directory, options: StoreOptions(isReadOnly: true))
      while !isStopped.load(ordering: .relaxed) {
        _ = try? store?.read { usleep(2_000) }
        started.post()
      }
      ended.post()
    }
  }

  func waitForRead() { started.wait() }

  func stop() {
    isStopped.store(true, ordering: .relaxed)
    ended.wait()
  }
}

private final class Semaphore: Sendable {
  private nonisolated(unsafe) let handle: UnsafeMutablePointer<sem_t>

  init() {
    handle = .allocate(capacity: 1)
    sem_init(handle, 0, 0)
  }

  deinit {
    sem_destroy(handle)
    handle.deallocate()
  }

  func post() { sem_post(handle) }
  func wait() { while sem_wait(handle) != 0 && errno == EINTR {} }
}
