import CompactEncoding
import Hyperbee
import Hypercore
import Registry
import TestSupport
import Testing

@Suite struct OnceTests {
  private final class Host: RegistryHost {
    var added: [Fixed32] = []
    func addIndexer(_ key: Fixed32) { added.append(key) }
    func addPlainWriter(_ key: Fixed32) {}
    func removeWriter(_ key: Fixed32) {}
    func isRemovable(_ key: Fixed32) -> Bool { true }
  }

  private let view = RegistryView(MemoryLog())
  private let host = Host()

  private func id(_ key: Int, _ number: UInt64 = 0) -> WriteID {
    WriteID(series: WriteID(key: Array("\(key)".utf8), method: "", request: []).series, number: number)
  }

  private func put(_ type: String, if condition: Change.Condition? = nil) -> DatabaseOperation {
    var change = Change(.put, .entries, Entry(name: "a", driveKey: Fixed32(), type: type).value)
    change.condition = condition
    return .write([change])
  }

  /// - Returns: the refusal that the ticket has.
  @discardableResult
  private func apply(
    _ id: WriteID, _ parts: DatabaseOperation..., generationLength: UInt64 = 1 << 20
  ) throws -> WriteRefusal? {
    var rule = DatabaseRule()
    rule.generationLength = generationLength
    let ticket = Ticket(writer: Fixed32(), length: view.records.bee.version)
    let message = try DatabaseOperation.once(OnceOperation(id, messages: parts.map { try $0.encoded() })).encoded()
    try rule.apply(message, from: .init(ticket, isFirst: false), to: view.records, host: host)
    return try view.records.refusal(of: ticket)
  }

  @Test func writesOfASeriesCountOnceInAnyOrder() throws {
    var generator = SeededGenerator(seed: 1)
    let numbers: [UInt64] = [0, 1, 7, 8, 1_023, 1_024, 5_000, WriteID.numberLimit - 1]
    var (seen, last) = (Set<UInt64>(), "")
    for (step, number) in (numbers + numbers + numbers).shuffled(using: &generator).enumerated() {
      try apply(id(1, number), put("\(step)"))
      if seen.insert(number).inserted { last = "\(step)" }
      #expect(try view.get("a")?.type == last)
    }
  }

  @Test func aRepeatHasTheOutcomeOfTheFirst() throws {
    #expect(try apply(id(1), put("first", if: .absent)) == nil)
    #expect(try apply(id(1), put("first", if: .absent)) == nil)
    #expect(try apply(id(2), put("second", if: .absent))?.code == .conditionFailed)
    try view.delete("a")
    #expect(try apply(id(2), put("second", if: .absent))?.code == .conditionFailed)
    #expect(try view.get("a") == nil)
  }

  @Test func aWriteThatChangedNothingStopsItsRepeat() throws {
    try apply(id(1))
    try apply(id(1), put("late"))
    #expect(try view.get("a") == nil)
  }

  @Test func onlyRecordsChange() throws {
    let inner = DatabaseOperation.once(OnceOperation(id(2), messages: [try put("inner").encoded()]))
    try apply(id(1), .addWriter(Fixed32().bytes), inner)
    #expect(try host.added.isEmpty && view.get("a") == nil)
  }

  @Test func idsLastForAGenerationAndThenGo() throws {
    let length: UInt64 = 64
    var noted: [(id: WriteID, length: UInt64)] = []
    for key in 0..<200 {
      noted.append((id(key), view.records.bee.version))
      try apply(id(key), put("\(key)"), generationLength: length)
      var seen = IdempotencyTable(view.records, generationLength: length)
      for (id, then) in noted.suffix(40) {
        let age = view.records.bee.version - then
        if age <= length { #expect(try seen.outcome(of: id) == .held) }
        if age >= 2 * length { #expect(try seen.outcome(of: id) == nil) }
      }
    }
    var (notes, count) = (try view.records.bee.range(), 0)
    while let entry = try notes.next() { if entry.key[0] == DatabaseView.notePrefix { count += 1 } }
    #expect(count < length)
  }

  @Test func termsTravelInTheName() {
    let keyed = [CallOptions(key: WriteKey("k")), CallOptions(.settled, id: id(2), key: WriteKey("k"))]
    for options in [CallOptions(), CallOptions(.fresh), CallOptions(id: id(1, 7)), CallOptions(.settled, id: id(2))]
      + keyed
    {
      for name in ["put-entry", "a/b/c/d/e/f"] {
        var method = options.method(name)
        #expect(CallOptions(takenFrom: &method) == options && method == name)
      }
    }
    for name in ["once", "fresh", "once/00/0/put-entry", "/"] {
      var method = name
      #expect(CallOptions(takenFrom: &method) == CallOptions() && method == name)
    }
  }
}
