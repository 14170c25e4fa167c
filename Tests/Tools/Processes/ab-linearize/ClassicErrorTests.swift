import TestSupport
import Testing

/// The classic commands with input that is damaged at random.
@Suite struct ClassicErrorTests {
  /// Changes single bytes of an input's blocks: the result must be an answer or a named error.
  @Test func changedBytesNeverCrash() throws {
    let store = Store()
    let lines = try store.shell(
      """
      set -e
      say() { ab-linearize append --input alice --input bob --local-input "$@"; }
      { hc-log create alice; hc-log create bob; say alice hello; say bob hi; say alice 'how are you' 'well?'; } >&2
      hc-log cat --json alice bob
      """
    ).lines
    var generator = SeededGenerator(seed: 11)
    for number in 0..<8 {
      var changed = lines
      let index = try #require(
        lines.indices.filter { lines[$0].contains("\"block\"") }.randomElement(using: &generator))
      var bytes = Array(changed[index].utf8)
      let value = try #require(bytes.firstRange(of: #""value":""#.utf8))
      let place = value.upperBound + Int(generator.next() % UInt64(bytes.count - value.upperBound - 2))
      bytes[place] = Array("0123456789abcdef".utf8).randomElement(using: &generator) ?? 48
      changed[index] = String(decoding: bytes, as: UTF8.self)
      for verb in ["causal", "view", "order"] {
        let input = Array(changed.joined(separator: "\n").utf8)
        let result = try store.run("ab-linearize", [verb, "--stdin"], input: input)
        #expect(
          [0, 1, 3, 4, 6].contains(result.status), "\(verb), change \(number), byte \(place): \(result.messages)")
      }
    }
  }
}
