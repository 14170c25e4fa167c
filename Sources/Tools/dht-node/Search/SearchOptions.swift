import ArgumentParser
import ByteCoding
import JSON
import ToolKit
import TransportToolKit

/// The options of the commands that look for peers, and how these are printed.
struct SearchOptions: ParsableArguments {
  @OptionGroup var dht: DHTOptions
  @OptionGroup var patience: PatienceOptions
  @OptionGroup var options: OutputOptions

  /// Looks for peers and prints them.
  ///
  /// - Throws: status 1 when nobody is found.
  func run(_ search: PeerSearch) throws {
    let nodes = try dht.nodes()
    guard !nodes.isEmpty else { throw ToolError.noDHT() }
    let timeout = try patience.milliseconds()
    let found = try search.answer(from: nodes, timeout: timeout)
    let output = Output.standard()
    for (peer, relays) in found.peers.sorted(by: { $0.key < $1.key }) {
      let relays = relays.sorted { ($0.host.bits, $0.port) < ($1.host.bits, $1.port) }.map(\.description)
      if options.json {
        var object = JSONObject()
        object["key"] = .string(options.text(peer))
        object["nodes"] = .array(relays.map { .string($0) })
        try output.line(.object(object))
      } else {
        try output.line(([options.text(peer)] + relays).joined(separator: " "))
      }
    }
    guard found.peers.isEmpty else { return }
    if found.answerCount == 0 {
      throw ToolError(
        .temporary, "no node of the DHT answers",
        hint: "`dht-node ping \(nodes[0])` checks whether that DHT node is reachable")
    }
    if !found.isComplete {
      throw ToolError(.temporary, "the search in the DHT timed out", hint: "raise --timeout")
    }
    throw NegativeAnswer()
  }
}
