import Hyperbee
import Hypercore
import IndexEncoder
import TestSupport
import Testing

@Suite struct TextKeyTests {
  @Test func textsAreKeysAndBounds() throws {
    let bee = Hyperbee(MemoryLog())
    for name in ["anna", "ben", "carla"] { try bee.put(name, "is \(name)") }
    #expect(try bee.text("ben") == "is ben" && bee.text("dora") == nil)
    func names(_ range: some TextRange) throws -> [String] { try bee.entries(range).map(\.keyText) }
    #expect(try names("anna"..<"carla") == ["anna", "ben"])
    #expect(try names("ben"..."carla") == ["ben", "carla"])
    #expect(try names("b"...) == ["ben", "carla"])
    #expect(try names(..<"ben") == ["anna"] && names(..."ben") == ["anna", "ben"])
    #expect(try bee.range("a"..<"z", reverse: true, limit: 1).collect().first?.valueText == "is carla")
  }
}
