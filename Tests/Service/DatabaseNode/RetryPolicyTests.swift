import RegistryCalls
import RegistryClient
import Testing

@Suite struct RetryPolicyTests {
  /// Each letter is an action (done, retry, next server), for requests repeated never, if unanswered, and always.
  @Test func eachFailureHasItsAction() {
    let table: [(RetryPolicy.Failure, withAnotherServer: String, alone: String, waiting: String)] = [
      (.unreachable, "nnn", "nnn", "nnn"),
      (.answer(.stopping), "nnn", "nnn", "nnn"),
      (.noAnswer, "dnn", "dnn", "dnn"),
      (.answer(.notSigned), "ddn", "ddd", "ddr"),
      (.answer(.noMajority), "nnn", "ddd", "rrr"),
      (.answer(.catchingUp), "nnn", "ddd", "rrr"),
      (.answer(.notYet), "ddd", "ddd", "rrr"),
      (.answer(.storeError), "ddd", "ddd", "ddd"),
      (.answer(.conditionFailed), "ddd", "ddd", "ddd"),
      (.answer(nil), "ddd", "ddd", "ddd"),
    ]
    for (failure, withAnotherServer, alone, waiting) in table {
      func actions(left: UInt64 = 60_000, another: Bool = false, waits: Bool = false) -> String {
        [Repeatability.never, .ifUnanswered, .always].map {
          let action = RetryPolicy.action(
            after: failure, $0, millisecondsLeft: left, hasUntriedServer: another, waits: waits)
          return String("\(action)".prefix(1))
        }.joined()
      }
      #expect(
        [actions(another: true), actions(), actions(waits: true)] == [withAnotherServer, alone, waiting], "\(failure)")
      #expect(actions(left: 0, another: true, waits: true) == "ddd")
      #expect(actions(left: 5_000, waits: true) == (failure == .answer(.noMajority) ? "ddd" : waiting))
    }
  }

  @Test func onlyPlainWritesAndThoseWithAnIDAreRepeated() {
    let key = String(repeating: "0", count: 64)
    let put = #"{"changes":[{"put":"entry","record":{"name":"a","type":"t","driveKey":"\#(key)"}"#
    let table: [(String, String, Repeatability)] = [
      ("fresh/get-entry", "", .always), ("settled/put-entry", "", .ifUnanswered), ("rename-entry", "", .never),
      ("once/\(key.prefix(32))/0/rename-entry", "", .always), ("patch-entry", "{}", .never),
      ("put-other", "{}", .never),
      ("write", put + "}]}", .ifUnanswered), ("write", put + #","ifAbsent":true}]}"#, .never),
    ]
    for (method, request, expected) in table {
      #expect(Repeatability(method, Array(request.utf8), in: .registry) == expected, "\(method) \(request)")
    }
  }
}
