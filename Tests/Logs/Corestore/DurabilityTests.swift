import Corestore
import Hypercore
import TestSupport
import Testing

/// Which commits are known to be on disk, whichever process made them.
@Suite struct DurabilityTests {
  private let directory = TemporaryDirectory()

  private func open(_ durability: StoreOptions.Durability = .full) throws -> Corestore {
    try Corestore(directory: directory.path, options: StoreOptions(durability: durability))
  }

  @Test func fullCommitIsDurable() throws {
    let store = try open()
    let log = try store.get(name: "log")
    for _ in 0..<3 {
      try log.append([[1]])
      #expect(store.isDurable)
    }
    #expect(try store.read { store.isDurable })
  }

  @Test func normalCommitsCanBeMadeDurable() throws {
    let store = try open(.normal)
    let log = try store.get(name: "log")
    for _ in 0..<3 {
      try log.append([[1]])
      #expect(!store.isDurable)
      try store.makeDurable()
      #expect(store.isDurable)
    }
  }

  @Test func fullCommitMakesRelaxedOnesDurable() throws {
    let store = try open()
    let log = try store.get(name: "log")
    try store.write(durability: .relaxed) { try log.setUserData("note", [1]) }
    #expect(!store.isDurable)
    try store.makeDurable()
    #expect(store.isDurable)
    try store.write(durability: .relaxed) { try log.setUserData("note", [2]) }
    try store.write { try log.setUserData("note", [3]) }
    #expect(store.isDurable)
    // Transactions inside a relaxed one are relaxed, unless they ask for more.
    try store.write(durability: .relaxed) { try store.write { try log.setUserData("note", [4]) } }
    #expect(!store.isDurable)
    try store.write(durability: .relaxed) { try store.write(durability: .full) { try log.setUserData("note", [5]) } }
    #expect(store.isDurable)
  }

  @Test func ownBlocksAreAlwaysDurable() throws {
    let store = try open()
    let log = try store.get(name: "log")
    try store.write(durability: .relaxed) { try log.append([[1], [2]]) }
    #expect(store.isDurable)
    try store.write(durability: .relaxed) { try log.truncate(to: 1) }
    #expect(store.isDurable)
    let atom = store.context.atom()
    try log.session(in: atom).append([[3]])
    try store.write(durability: .relaxed) { try atom.flush() }
    #expect(store.isDurable)
    // A draft is not signed.
    try store.write(durability: .relaxed) { try log.session(named: "draft").append([[4]]) }
    #expect(!store.isDurable)
    // A transaction that was rolled back does not affect the next one.
    struct Undone: Error {}
    #expect(throws: Undone.self) {
      try store.write(durability: .relaxed) {
        try log.append([[5]])
        throw Undone()
      }
    }
    try store.write(durability: .relaxed) { try log.setUserData("note", [1]) }
    #expect(!store.isDurable)
  }

  @Test func commitsOfOtherConnectionsCount() throws {
    let (store, other) = (try open(), try open(.normal))
    let log = try store.get(name: "log")
    let same = try other.get(name: "log")
    try log.append([[1]])
    #expect(store.isDurable && !other.isDurable)
    try same.append([[2]])
    #expect(!store.isDurable && !other.isDurable)
    try store.makeDurable()
    #expect(store.isDurable && !other.isDurable)
    try same.append([[3]])
    // A full commit also waits for the earlier commits of others.
    try log.append([[4]])
    #expect(store.isDurable)
    #expect(throws: SessionError.writeInsideRead) { try store.read { try store.makeDurable() } }
    let reader = try Corestore(directory: directory.path, options: StoreOptions(isReadOnly: true))
    try reader.makeDurable()
    #expect(reader.isDurable)
  }

  @Test func memoryStoreIsAlwaysDurable() throws {
    let store = try Corestore.inMemory()
    try store.write(durability: .relaxed) { try store.get(name: "log").append([[1]]) }
    #expect(store.isDurable)
    try store.makeDurable()
  }
}
