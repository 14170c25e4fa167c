/// The only node of a DHT on this machine.
final class DHTProgram {
  /// Where it listens.
  let address: String
  let program: RunningProgram

  init(_ workspace: Workspace) throws {
    let messages = workspace.fresh("dht")
    program = try RunningProgram(workspace.tools + "/dht-node", ["run", "--listen", "127.0.0.1:0"], errors: messages)
    try program.wait(until: "listening", in: messages)
    address = try String(readText(messages).split(whereSeparator: \.isWhitespace)[1])
  }
}
