import ApplyProgram
import Autobase
import ByteCoding
import Corestore
import Hypercore
import HypercoreCrypto
import Testing

/// After a fast-forward, a program may ask for a block of the view that is not stored.
@Suite struct MissingBlockTests {
  /// Asks for the first block, and appends one.
  private let command = """
    read -r _; echo '{"type":"hello","version":1,"limit":1}'
    while read -r _ && echo '{"type":"get","index":0}' && read -r _; do
      echo '{"type":"answer","results":[{"append":["aa"]}]}'
    done
    """

  @Test func baseWaitsForTheBlock() throws {
    let store = try Corestore.inMemory()
    let application = ProgramApplication(try ApplyProgram(command, mode: .base))
    let base = try Autobase(store, application)
    try application.perform(base) { _ = try base.appendAck() }
    for value: UInt8 in 1...3 { try application.perform(base) { _ = try base.append([[value]]) } }
    try store.get(key: base.view("view").key).clear(0..<1)
    try application.perform(base) {
      try base.enqueue([4])
      try base.advance()
    }
    #expect(base.missingBlocks.map(\.blocks) == [[0]])
  }

  @Test func programIsStartedAgain() throws {
    let program = try ApplyProgram(command, mode: .base)
    let node = ApplyNode(position: Checkout(key: Fixed32(), length: 1), value: [1])
    func answer(_ log: any ReadableLog) throws -> [ApplyResult] {
      try program.answer([node], views: [ApplyView(name: "view", below: log)], isResuming: true)
    }
    #expect(throws: LogError.self) { try answer(LastBlock()) }
    #expect(try answer(MemoryLog([[1], [2]])) == [ApplyResult(appends: [.init(view: "view", blocks: [[0xaa]])])])
  }
}

private final class LastBlock: ReadableLog {
  let length: UInt64 = 2
  let fork: UInt64 = 0

  func block(at index: UInt64) throws -> [UInt8] {
    guard index == 1 else { throw LogError.blockNotAvailable(index: index, length: length) }
    return [2]
  }

  func snapshot() -> any ReadableLog { self }
}
