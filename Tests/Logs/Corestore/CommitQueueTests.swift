import Corestore
import Glibc
import Hypercore
import Synchronization
import TestSupport
import Testing

@Suite struct CommitQueueTests {
  private struct Refused: Error {}
  private let directory = TemporaryDirectory()

  @Test func callersShareCommits() async throws {
    let queue = try CommitQueue(directory: directory.path)
    let lengths = try await withThrowingTaskGroup(of: UInt64.self) { group in
      for number in 0..<200 {
        group.addTask {
          try await queue.run { store in try store.get(name: "log").append(block: Array("\(number)".utf8)) }
        }
      }
      return try await group.reduce(into: []) { $0.append($1) }
    }
    // Every caller got the length after its own append.
    #expect(lengths.sorted() == Array(1...200))
    queue.close()
    let log = try Corestore(directory: directory.path).get(name: "log")
    let numbers = try (0..<log.length).map { String(decoding: try log.block(at: $0), as: UTF8.self) }
    #expect(Set(numbers) == Set((0..<200).map(String.init)))
  }

  @Test func failingJobFailsAlone() async throws {
    let queue = try CommitQueue(directory: directory.path, options: StoreOptions(durability: .normal))
    // The first job blocks the thread until all others wait, so that they share a transaction.
    let gate = Gate()
    async let first: UInt64 = queue.run { store in
      try gate.wait()
      return try store.get(name: "log").append([[0]])
    }
    let failures = await withTaskGroup(of: Int.self) { group in
      for number in 0..<20 {
        group.addTask {
          do {
            try await queue.run { store in
              try store.get(name: "log").append([[1]])
              if number % 5 == 0 { throw Refused() }
            }
            return 0
          } catch {
            return error is Refused ? 1 : 100
          }
        }
      }
      group.addTask {
        usleep(50_000)
        gate.open()
        return 0
      }
      return await group.reduce(0, +)
    }
    _ = try await first
    #expect(failures == 4)
    #expect(try queue.perform { try $0.get(name: "log").length } == 17)
    queue.close()
  }

  /// A transaction that cannot commit fails once, not again for each of its jobs.
  @Test func failingStoreFailsOnce() async throws {
    let queue = try CommitQueue(directory: directory.path + "/store")
    _ = try await queue.run { try $0.get(name: "log").append([[0]]) }
    #expect(rename(directory.path + "/store", directory.path + "/elsewhere") == 0)
    let gate = Gate()
    let runs = Counter()
    queue.submit({ _ in try gate.wait() }, done: { _ in })
    let failures = await withTaskGroup(of: Bool.self) { group in
      for _ in 0..<20 {
        group.addTask {
          do {
            try await queue.run { store in
              runs.add()
              try store.get(name: "log").append([[1]])
            }
            return false
          } catch { return error is StoreUnavailable }
        }
      }
      group.addTask {
        usleep(50_000)
        gate.open()
        return false
      }
      return await group.reduce(0) { $0 + ($1 ? 1 : 0) }
    }
    #expect(failures == 20)
    #expect(runs.count == 20)
    #expect(rename(directory.path + "/elsewhere", directory.path + "/store") == 0)
    #expect(try await queue.run { try $0.get(name: "log").append([[1]]) } == 2)
    queue.close()
  }

  @Test func closedQueueRefusesJobs() throws {
    let queue = try CommitQueue(directory: directory.path)
    #expect(try queue.perform { try $0.get(name: "log").append([[1]]) } == 1)
    queue.close()
    queue.close()
    #expect(throws: StoreError.closed) { try queue.perform { try $0.get(name: "log").append([[1]]) } }
  }

  @Test func openingFailuresAreThrown() {
    let options = StoreOptions(create: false)
    #expect(throws: StoreError.missing(path: directory.path + "/none/store.db")) {
      try CommitQueue(directory: directory.path + "/none", options: options)
    }
  }

  private final class Counter: Sendable {
    private let value = Atomic(0)
    var count: Int { value.load(ordering: .relaxed) }
    func add() { value.add(1, ordering: .relaxed) }
  }

  /// Blocks a thread until it is opened.
  private final class Gate: Sendable {
    private let isOpen = Mutex(false)
    func open() { isOpen.withLock { $0 = true } }
    func wait() throws { try eventually("the gate opens") { isOpen.withLock { $0 } } }
  }
}
