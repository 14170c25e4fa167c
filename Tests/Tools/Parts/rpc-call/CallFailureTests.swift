import ProtomuxRPC
import Testing
import ToolKit

@testable import rpc_call

@Suite struct CallFailureTests {
  /// Scripts tell by the exit status whether to try again, to ask for a right, or to look for a fault.
  @Test(arguments: [
    ("NOT_AUTHORIZED", ToolKit.ExitStatus.refused), ("MEMBER_IN_DOUBT", .refused), ("TOO_FEW_LEFT", .refused),
    ("NAME_TAKEN", .refused), ("STORE_ERROR", .temporary), ("BUSY", .temporary), ("STORE_CORRUPT", .integrity),
  ])
  func statusFollowsFromTheCode(_ code: String, _ status: ToolKit.ExitStatus) {
    #expect(CallFailure(RPCError.requestFailed(RPCError.Cause("why", code: code))).status == status)
  }

  @Test func aNodeThatDoesNotKnowTheOptionsIsIncompatible() {
    let once = "once/\(String(repeating: "0", count: 32))/0/put-entry"
    let statuses = ["fresh/get-entry", once, "nothing", "a/b"].map { CallFailure(RPCError.unknownMethod($0)).status }
    #expect(statuses == [.incompatible, .incompatible, .integrity, .integrity])
    #expect(ToolKit.ExitStatus.worse(.success, .incompatible) == .incompatible)
  }
}
