import ArgumentParser
import ByteCoding
import DHTRPC
import JSON
import ToolKit
import TransportToolKit

struct PingCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "ping", abstract: "Check that a DHT node answers, and show its response time.")

  @OptionGroup var patience: PatienceOptions

  @Flag(name: .customLong("json"), help: "Print stable JSON.")
  var json = false

  @Argument(help: "The DHT node: HOST or HOST:PORT.")
  var node: HostArgument

  func validate() throws { if node.port == 0 { throw ValidationError("the port of a DHT node cannot be 0") } }

  func run() throws {
    let address = try node.address()
    let timeout = try patience.milliseconds()
    let pong = try Ping(address: address, sends: Int((timeout + 999) / 1000)).answer(timeout: timeout)
    guard let pong else {
      throw ToolError(
        .temporary, "\(address) does not answer",
        hint: "check that a DHT node runs at that address, and that UDP packets get through")
    }
    let output = Output.standard()
    if json {
      var object = JSONObject()
      object["address"] = .string("\(address)")
      object["roundTripMilliseconds"] = .double(Double(pong.microseconds) / 1000)
      object["id"] = pong.reply.id.map { .string($0.description) } ?? .null
      object["seenAddress"] = .string("\(pong.reply.message.to)")
      try output.line(.object(object))
    } else {
      var table = Table()
      let tenths = (pong.microseconds + 50) / 100
      table.add("round trip", "\(tenths / 10).\(tenths % 10) ms")
      table.add(
        "id", pong.reply.id?.description ?? "none (this DHT node is not in other nodes' routing tables)")
      table.add("sees us at", "\(pong.reply.message.to)")
      try table.write(to: output)
    }
  }
}

/// Asks a node for a sign of life.
private struct Ping: Question {
  struct Pong {
    let reply: DHTReply
    let microseconds: UInt64
  }

  let address: DHTAddress
  let sends: Int

  func ask(_ node: inout DHTNode, now: UInt64) {
    var options = RequestOptions()
    options.sends = sends
    node.request(.ping, to: address, options: options, now: now)
  }

  func take(_ event: DHTEvent, microseconds: UInt64) -> Pong?? {
    guard case .requestEnded(_, let result) = event else { return nil }
    return .some(try? Pong(reply: result.get(), microseconds: microseconds))
  }
}
