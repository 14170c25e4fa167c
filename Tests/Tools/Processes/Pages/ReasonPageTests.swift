import RegistryNode
import TestSupport
import Testing

/// `registry-admin(1)` states the rule of the verdict.
@Suite struct ReasonPageTests {
  @Test func everyReasonIsListedWithItsGravity() throws {
    let lines = String(decoding: try readFile("\(checkout)/man/registry-admin.1"), as: UTF8.self).split(separator: "\n")
    func listed(after head: Substring) -> [Substring] {
      lines.drop { $0 != head }.dropFirst().first?.split(separator: " ") ?? []
    }
    let serving = listed(after: ".It The node still serves:")
    let stopped = listed(after: ".It The node does not serve:")
    for reason in NodeStatus.Reason.allCases {
      let word = Substring(reason.rawValue)
      #expect(lines.contains(".It Li \(word)"), "\(word) is not explained")
      #expect(serving.contains(word) == (reason.severity == .needsOperator), "\(word)")
      #expect(stopped.contains(word) == (reason.severity == .stopsService), "\(word)")
    }
  }
}
