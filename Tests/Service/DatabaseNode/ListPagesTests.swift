import JSON
import RegistryCalls
import RegistryClient
import Testing

@Suite struct ListPagesTests {
  /// Gives these answers to the calls of a list. A text stands for the code of a failure.
  ///
  /// - Returns: the calls, and the records that were passed on.
  private func run(_ pages: inout ListPages, _ answers: JSON...) -> (calls: [JSON], records: [JSON]) {
    var (calls, records) = ([JSON](), [JSON]())
    for answer in answers {
      switch pages.call {
      case .page(let request)?, .position(let request)?: calls.append(request)
      case .signatures?: calls.append("wait-signed")
      case nil: Issue.record("the list has ended before \(answer)")
      }
      if let code = answer.string {
        if !pages.recover(from: FailureCode(code)) { calls.append("fails") }
      } else {
        records += pages.take(answer)
      }
    }
    return (calls, records)
  }

  private func position(_ text: String) -> JSON { ["next": ["since": .string(text)]] }

  @Test func onePageTakesOneCall() {
    var pages = ListPages(JSONObject(), limit: 2, pageSize: 5, .local)
    let (calls, records) = run(&pages, ["records": [1, 2], "next": 2])
    #expect(calls == [["limit": 2]] && records == [1, 2] && pages.call == nil)
  }

  @Test func aNodeOfRelease060FirstGetsItsWritesSigned() {
    var pages = ListPages(JSONObject(), limit: .max, pageSize: 1, .local)
    let (calls, records) = run(
      &pages, ["records": [0], "next": 0], "BAD_REQUEST", .null, position("p"), ["records": [1], "next": 1],
      ["records": [2]])
    #expect(
      calls == [
        ["limit": 1], ["since": "stored"], "wait-signed", ["since": "now"], ["at": "p", "limit": 1],
        ["at": "p", "after": 1, "limit": 1],
      ])
    #expect(records == [1, 2] && pages.call == nil)
  }

  @Test func aListStartsOverOnlyBeforeItsFirstRecord() {
    var pages = ListPages(JSONObject(), limit: .max, pageSize: 1, .signed)
    let (calls, records) = run(
      &pages, ["records": [], "next": 0], position("p"), ["records": [], "next": 0], "STATE_GONE", position("q"),
      ["records": [1], "next": 1], "STATE_GONE")
    #expect(
      calls.suffix(4) == [["since": "now"], ["at": "q", "limit": 1], ["at": "q", "after": 1, "limit": 1], "fails"])
    #expect(records == [1])
  }

  @Test func aCountStartsOverFromZero() {
    var pages = ListPages(JSONObject(), limit: .max, pageSize: nil, .local)
    _ = run(
      &pages, ["count": 5, "next": 0], position("p"), ["count": 5, "next": 0], "STATE_GONE", position("q"),
      ["count": 4, "next": 0], ["count": 3])
    #expect(pages.count == 7 && pages.call == nil)
  }

  @Test func aStateThatTheCallerHasNamedIsNeverReplaced() {
    var pages = ListPages(JSONObject([("at", "p")]), limit: .max, pageSize: 1, .local)
    #expect(run(&pages, "STATE_GONE").calls == [["at": "p", "limit": 1], "fails"])
  }
}
