import ProtomuxRPC
import RegistryCalls
import RegistryClient
import Testing

@Suite struct NegotiationTests {
  private let noMajority = RPCError.requestFailed(.init("alone", code: "NO_MAJORITY"))

  private func name(_ negotiation: Negotiation) -> String { negotiation.options.method(negotiation.sentMethod) }

  @Test func optionsComeBackFromTheirName() {
    var options = CallOptions(.current, id: WriteID(key: [1], method: "m", request: []), key: WriteKey("k"))
    (options.keepsOrder, options.asksForExpectation) = (true, true)
    var method = options.method("put-entry")
    #expect(CallOptions(takenFrom: &method) == options)
    #expect(method == "put-entry")
    #expect(CallOptions().method("put-entry") == "local/put-entry")
    #expect(CallOptions().method("status") == "status")
  }

  @Test func aJavaScriptServerGetsThePlainNameAndItsRepliesAreFinal() throws {
    var negotiation = Negotiation(CallOptions(.current), method: "put-entry")
    let fallsBack = negotiation.fallBack(after: .unknownMethod(name(negotiation)), hasID: false)
    #expect(fallsBack && name(negotiation) == "put-entry")
    #expect(try negotiation.marked([]).standing == .final)
    let fallsBackAgain = negotiation.fallBack(after: .unknownMethod("put-entry"), hasID: false)
    #expect(!fallsBackAgain)
  }

  @Test(arguments: [("put-entry", "settled", MarkedReply.Standing.unsigned), ("get-entry", "fresh", .final)])
  func theCallerStandsInForAnOlderNode(method: String, strict: String, standing: MarkedReply.Standing) throws {
    var negotiation = Negotiation(CallOptions(.current), method: method)
    _ = negotiation.fallBack(after: .unknownMethod("current/\(method)"), hasID: false)
    #expect(name(negotiation) == "\(strict)/\(method)")
    #expect(try negotiation.marked([]).standing == standing)
    _ = negotiation.fallBack(after: noMajority, hasID: false)
    #expect(name(negotiation) == "local/\(method)")
    #expect(try negotiation.marked([]).standing == .unconfirmed)
  }

  @Test func anIDOrAnExplicitConsistencyIsNeverDropped() {
    for (consistency, hasID) in [(Consistency.current, true), (.fresh, false), (.signed, false)] {
      var negotiation = Negotiation(CallOptions(consistency), method: "get-entry")
      for error in [RPCError.unknownMethod(name(negotiation)), noMajority] {
        let fallsBack = negotiation.fallBack(after: error, hasID: hasID)
        #expect(!fallsBack)
      }
    }
  }
}
