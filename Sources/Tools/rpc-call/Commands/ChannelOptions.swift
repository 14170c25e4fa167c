import ArgumentParser
import ByteCoding
import HypercoreCrypto
import ToolKit
import Transport

/// The options that name the RPC channel of another service.
struct ChannelOptions: ParsableArguments {
  private static let textPrefix = "text:"

  @Option(
    name: .customLong("channel"),
    help: ArgumentHelp("The protocol name of the server's RPC channel (default: protomux-rpc).", valueName: "name"))
  var name: String?

  @Option(
    name: .customLong("channel-id"),
    help: ArgumentHelp("The channel's id: a key, hex, text:TEXT, or none (default: the server's key).", valueName: "id")
  )
  var identifier: String?

  func validate() throws {
    if name == "" { throw ValidationError("--channel must not be empty") }
    if let identifier, Self.bytes(of: identifier) == nil {
      throw ValidationError("--channel-id must be a key, hex digits, text:TEXT, or none")
    }
  }

  var channel: RPCChannel { RPCChannel(name: name, identifier: identifier.flatMap(Self.bytes)) }

  private static func bytes(of text: String) -> [UInt8]? {
    if text == "none" { return [] }
    if text.utf8.starts(with: textPrefix.utf8) { return Array(text.utf8.dropFirst(textPrefix.utf8.count)) }
    return text.isEmpty ? nil : Hex.decode(text) ?? (try? KeyIdentifier.decode(text))?.bytes
  }

  /// What may help after a server has rejected the channel.
  ///
  /// - Parameter offers: the channels that the server has opened by itself.
  static func hint(offers: [RPCChannel]) -> String {
    guard !offers.isEmpty else {
      return "the server may use another channel (set it with --channel and --channel-id), may accept only "
        + "callers that it knows (pass --identity), or may accept no calls at all"
    }
    return "the server offers " + offers.map { "`\(arguments(for: $0))`" }.joined(separator: " and ")
  }

  private static func arguments(for channel: RPCChannel) -> String {
    let bytes = channel.identifier ?? []
    let identifier =
      bytes.isEmpty
      ? "none"
      : bytes.allSatisfy { (0x20..<0x7f).contains($0) }
        ? SafeText.word(textPrefix + String(decoding: bytes, as: UTF8.self)) : Hex.encode(bytes)
    return (channel.name == RPCChannel().name ? "" : "--channel \(SafeText.word(channel.name)) ")
      + "--channel-id \(identifier)"
  }
}
