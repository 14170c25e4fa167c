/// The sender of a message that nodes carry between a client and a server.
///
/// Source: docs/reference/formats/hyperdht.md §4.1.
public enum RelayMode: UInt64, Sendable, CaseIterable {
  /// The client, to a node that knows the server, or to the server itself.
  case fromClient = 0
  /// The server, back to the node that forwarded the message.
  case fromServer = 1
  /// A node, on to the server or to a second node.
  case fromRelay = 2
  /// The second of two nodes, on to the server.
  case fromSecondRelay = 3
  /// The answer to the client.
  case reply = 4
}
