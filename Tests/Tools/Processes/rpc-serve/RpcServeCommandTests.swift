import CompactEncoding
import Glibc
import HypercoreCrypto
import ProtomuxRPC
import Registry
import TestSupport
import Testing
import Transport

@Suite(.timeLimit(.minutes(5))) struct RpcServeCommandTests {
  /// Starts a server without a store.
  private func server(_ arguments: [String], _ store: Store = Store()) throws -> Server {
    let timeout = arguments.contains("--timeout") ? [] : ["--timeout", "240s"]
    return try Server(store, ["--key-file", store.folder.file("key")] + timeout + arguments)
  }

  private func cause(_ client: RPCClient, _ method: String, _ value: [UInt8] = []) async -> RPCError.Cause? {
    do {
      let answer = try await client.call(method, value)
      Issue.record("\(method) answered \(answer.prefix(40))")
      return nil
    } catch {
      #expect(error.code == .requestError)
      return error.cause
    }
  }

  /// How a call has failed; nil when it was answered.
  private func failure(of call: Task<[UInt8], any Error>) async -> RPCError? {
    if case .failure(let error) = await call.result { error as? RPCError } else { nil }
  }

  /// Shell code that waits for a file. It ends with the test's folder, since commands outlive a server that is killed.
  private static func wait(for file: String) -> String { "while [ -e key ] && [ ! -e \(file) ]; do sleep 0.02; done" }

  private func waitForFile(_ path: String) throws { try eventually(path) { access(path, F_OK) == 0 } }

  /// Sends SIGTERM, and waits until the server acts on it: it closes the connections that wait for nothing.
  private func beginToStop(_ server: Server) async throws {
    let idle = try await server.client()
    #expect(await failure(of: idle.begin("none"))?.code == .unknownMethod)
    server.process.signal(SIGTERM)
    try await eventually("the end of an idle connection") {
      await failure(of: idle.begin("none"))?.code != .unknownMethod
    }
  }

  @Test func commandsAnswerCalls() async throws {
    let server = try server([
      "--exec", "upper=tr a-z A-Z", "--exec", "who=printf '%s %s' \"$HYPERTOOLS_CALLER\" \"$HYPERTOOLS_METHOD\"",
      "--exec", "none=true", "--exec", "deaf=exec <&-; echo deaf", "--exec", "same=cat",
    ])
    let pair = Tester.keyPair
    let client = try await server.client(pair)
    #expect(try await client.call("upper", Array("hello".utf8)) == Array("HELLO".utf8))
    let who = "\(KeyIdentifier.encode(pair.publicKey)) who"
    #expect(try await client.call("who", []) == Array(who.utf8))
    #expect(try await client.call("none", [1, 2, 3]) == [])
    var generator = SeededGenerator(seed: 5)
    let large = generator.bytes(2 << 20)
    #expect(try await client.call("same", large) == large)
    #expect(try await client.call("deaf", large) == Array("deaf\n".utf8))
    await #expect(throws: RPCError.unknownMethod("put-entry")) { try await client.call("put-entry", []) }
    client.close()
    try server.stop()
    #expect(server.messages == [])
  }

  /// For example, a terminal may be stopped. The server must still answer calls, and later report how many messages it
  /// dropped.
  @Test func unreadMessagesDoNotBlockTheServer() async throws {
    let server = try server(["--exec", "same=cat", "--verbose"])
    // These messages do not fit into a pipe.
    for _ in 0..<400 { try await server.client().close() }
    let client = try await server.client()
    #expect(try await client.call("same", [1]) == [1])
    try await server.waitForMessage("closed connection")
    client.close()
    // The report comes with the first message for which there is room again.
    try await eventually("the report") {
      try await server.client().close()
      // Searching the long text within the wait would use up its time before anything is read.
      try? server.process.wait(timeoutMilliseconds: 100) { _, _ in false }
      return server.process.errors.firstRange(of: "messages were dropped, because nothing was reading this output".utf8)
        != nil
    }
    try server.stop()
  }

  @Test func failingCommandsAreReported() async throws {
    let server = try server([
      "--exec", "fail=echo partial; echo first >&2; echo 'the reason' >&2; echo >&2; exit 3",
      "--exec", "silent=exit 9", "--exec", "killed=kill -9 $$", "--exec", "missing=./missing",
      "--exec", "endless=cat /dev/zero",
    ])
    let client = try await server.client()
    #expect(
      await cause(client, "fail") == .init("the reason", code: "COMMAND_FAILED", context: "status 3"))
    #expect(
      await cause(client, "silent")
        == .init("the command ended with status 9", code: "COMMAND_FAILED", context: "status 9"))
    #expect(await cause(client, "killed")?.context == "status 137")
    #expect(await cause(client, "missing")?.context == "status 127")
    #expect(await cause(client, "endless")?.code == "TOO_LARGE")
    client.close()
    try server.stop()
  }

  @Test func slowCommandsAreEnded() async throws {
    let server = try server([
      "--exec", "slow=sleep 300 | sleep 300", "--exec-lines", "mute=cat >/dev/null", "--timeout", "200ms",
    ])
    let client = try await server.client()
    for method in ["slow", "mute"] {
      var code: String?
      try await eventually("a call that starts in time") {
        code = await cause(client, method)?.code
        return code != "BUSY"
      }
      #expect(code == "COMMAND_TIMEOUT", "\(method)")
    }
    try await server.waitForMessage("the command for the method mute did not answer in time")
    client.close()
    try server.stop()
  }

  @Test func commandsRunInParallelWithinTheLimit() async throws {
    // The first commands wait until three of them run.
    let command = """
      count=mkdir slot.$$; set -- slot.*; echo $#; [ $# -lt 3 ] || touch full
      \(Self.wait(for: "full")); sleep 0.05; rmdir slot.$$
      """
    let server = try server(["--jobs", "3", "--exec", command])
    let client = try await server.client()
    let answers = try await withThrowingTaskGroup(of: Int.self) { group in
      for _ in 0..<12 {
        group.addTask {
          let answer = try await client.call("count", [])
          return Int(String(decoding: answer.dropLast(), as: UTF8.self)) ?? 0
        }
      }
      return try await group.reduce(into: []) { $0.append($1) }
    }
    #expect(answers.count == 12)
    #expect(answers.max() == 3)
    client.close()
    try server.stop()
  }

  /// The time limit of a command does not include the time that a call waits for its turn.
  @Test(arguments: [
    ["--exec", "slow=sleep 0.4", "--jobs", "2"],
    ["--exec-lines", "slow=while read line; do sleep 0.4; echo '{\"value\":\"01\"}'; done"],
  ])
  func timeLimitStartsWithTheCommand(arguments: [String]) async throws {
    let server = try server(arguments + ["--timeout", "750ms"])
    let client = try await server.client()
    // A busy machine may exceed the limit now and then. With the waiting time, the last call would always exceed it.
    try await eventually("three answers") {
      var isAnswered = true
      for call in (0..<3).map({ _ in client.begin("slow") }) where await failure(of: call) != nil { isAnswered = false }
      return isAnswered
    }
    client.close()
    try server.stop()
  }

  @Test func callThatWaitsTooLongIsRefused() async throws {
    let store = Store()
    let server = try server(["--exec", "slow=echo >>begun; sleep 300", "--jobs", "1", "--timeout", "300ms"], store)
    let client = try await server.client()
    // On a busy machine, a command may be ended before it has left its mark.
    try await eventually("only calls that have started time out, and the others are refused") {
      let begun = try store.folder.write("begun", [])
      var codes: [String?] = []
      for call in (0..<6).map({ _ in client.begin("slow") }) { codes.append(await failure(of: call)?.cause?.code) }
      let (late, refused) = (codes.count { $0 == "COMMAND_TIMEOUT" }, codes.count { $0 == "BUSY" })
      try #require(late + refused == codes.count, "\(codes)")
      return try late > 0 && refused > 0 && readFile(begun).count == late
    }
    client.close()
    try server.stop()
  }

  @Test func timeoutOfCallersDoesNotLimitCommands() async throws {
    let store = Store()
    let arguments =
      [
        "--key-file", store.folder.file("key"), "--listen", "127.0.0.1:0", "--exec", "slow=sleep 0.5; echo done",
      ] + Tester.options
    let server = try Server(
      store, running: store.command("rpc-serve", arguments, environment: ["HYPERTOOLS_TIMEOUT": "100ms"]))
    let client = try await server.client()
    #expect(try await client.call("slow", []) == Array("done\n".utf8))
    client.close()
    try server.stop()
  }

  @Test func firstSignalDrainsAndSecondEnds() async throws {
    let store = Store()
    let begun = store.folder.file("begun")
    let patient = try server(["--exec", "slow=touch begun; \(Self.wait(for: "go")); echo done"], store)
    let client = try await patient.client()
    let answer = client.begin("slow")
    try waitForFile(begun)
    patient.process.signal(SIGUSR1)
    try await patient.waitForMessage("1 connection, 1 call in progress")
    try await beginToStop(patient)
    try store.folder.write("go", [])
    #expect(try await answer.value == Array("done\n".utf8))
    #expect(try patient.process.finish().status == 0)

    unlink(begun)
    let impatient = try server(["--exec", "slow=touch begun; sleep 300"], store)
    let other = try await impatient.client()
    let none = other.begin("slow")
    try waitForFile(begun)
    try await beginToStop(impatient)
    impatient.process.signal(SIGTERM)
    #expect(try impatient.process.finish().status == 128 + SIGTERM)
    #expect(await failure(of: none)?.code == .channelClosed)
  }

  @Test func callsOfDisconnectedCallersAreFinished() async throws {
    let store = Store()
    let server = try server(
      ["--exec", "slow=touch begun; \(Self.wait(for: "go")); touch finished", "--exec", "now=true"], store)
    let client = try await server.client()
    client.notify("slow", [])
    _ = try await client.call("now", [])
    try waitForFile(store.folder.file("begun"))
    client.close()
    try await beginToStop(server)
    try store.folder.write("go", [])
    #expect(try server.process.finish().status == 0)
    #expect(access(store.folder.file("finished"), F_OK) == 0)
  }

  @Test func oneCommandAnswersLineByLine() async throws {
    let server = try server([
      "--exec-lines", "same=jq -c --unbuffered '{value}'",
      "--exec-lines", "who=jq -c --unbuffered '{error: {message: .caller, code: .method}}'",
      "--exec-lines", "no=jq -c --unbuffered '{error: .value}'",
    ])
    let pair = Tester.keyPair
    let client = try await server.client(pair)
    #expect(try await client.call("same", [0, 1, 255]) == [0, 1, 255])
    #expect(await cause(client, "who") == .init(KeyIdentifier.encode(pair.publicKey), code: "who"))
    #expect(await cause(client, "no", [0xab]) == .init("ab", code: "COMMAND_FAILED"))
    let answers = try await withThrowingTaskGroup(of: Bool.self) { group in
      for number in 0..<500 {
        group.addTask {
          let value = Array("call \(number)".utf8)
          return try await client.call("same", value) == value
        }
      }
      return try await group.reduce(into: []) { $0.append($1) }
    }
    #expect(answers == [Bool](repeating: true, count: 500))
    client.close()
    try server.stop()
    #expect(server.messages == [])
  }

  @Test func endedCommandIsStartedAgain() async throws {
    let server = try server([
      "--exec-lines", "once=read line; echo '{\"value\":\"01\"}'", "--exec-lines", "dies=read line; exit 4",
      "--exec-lines", "babble=echo '{\"value\":\"\"}'; cat >/dev/null",
      "--exec-lines", "wrong=while read line; do echo nonsense; done",
    ])
    let client = try await server.client()
    for _ in 0..<4 {
      var answer = try? await client.call("once", [])
      // A call that arrives while the command ends gets no answer; the next one starts a new command.
      if answer == nil { answer = try await client.call("once", []) }
      #expect(answer == [1])
    }
    for _ in 0..<2 { #expect(await cause(client, "dies")?.message == "the command ended before it answered") }
    #expect(await cause(client, "wrong")?.message == "the command wrote an invalid answer: not JSON")
    try await server.waitForMessage(
      "rpc-serve: error: the command for the method dies ended with status 4, and will be restarted")
    try await server.waitForMessage(
      "the command for the method babble wrote a line although no call was waiting for an answer")
    client.close()
    try server.stop()
  }

  @Test func commandsNextToARegistryNeedWriteRights() async throws {
    let store = try Store.withRegistry("--public")
    let writer = KeyPair(seed: Fixed32())
    let server = try Server(
      store, ["--exec", "date=date", "--allow-write", KeyIdentifier.encode(writer.publicKey)])
    let stranger = try await server.client(.random())
    #expect(await cause(stranger, "date")?.code == "NOT_AUTHORIZED")
    let client = try await server.client(writer)
    let date = client.begin("date")
    let put = client.begin("put-entry", Entry.named("a").encoded())
    #expect(try await client.get("a")?.name == "a")
    #expect(try await put.value == [])
    #expect(try await date.value.isEmpty == false)
    try await server.expectSound()
  }
}
