/// # DHT-RPC
///
/// Nodes on UDP that find each other by ids, without a centre: a Kademlia network with small requests and replies, as
/// `dht-rpc` and HyperDHT speak it. Storing data in it, and all other commands, belong to a module on top.
///
/// ## Parts
///
/// | | |
/// |---|---|
/// | ``DHTNode`` | one node: datagrams and the time go in, datagrams, events and one deadline come out |
/// | ``DHTSettings`` | its bootstrap nodes, its port, and whether others may rely on it |
/// | ``DHTRequest``, ``DHTResponse`` | the two kinds of datagrams |
/// | ``SourceLimiter`` | limits what one host may cost |
///
/// A node has two sockets. Others ask its *server socket*, on a stable port. While it is *firewalled* it asks from its
/// *client socket*, so that a reply to the server socket proves that unknown addresses can reach it. Both take
/// everything.
///
/// A node's id is the hash of its address, so a node cannot choose it, and every receiver can check it. A node without
/// an id is *ephemeral*: it may ask, but other nodes do not keep it in their tables.
///
/// ## The program around a node
///
/// ```swift
/// var node = DHTNode(settings, generator: SystemRandomNumberGenerator(), now: now)
/// node.start(now: now)                                  // not needed for a few questions
/// // for each datagram; false: it is for another protocol
/// node.receive(bytes, from: address, on: .server, now: now)
/// node.advance(to: now)                                 // at node.nextDeadline
/// for datagram in node.takeDatagrams() { … }            // after each of these calls
/// for event in node.takeEvents() { … }
/// ```
///
/// ## The module on top
///
/// It owns the node, and handles its events (``DHTEvent``).
///
/// | it wants to | it calls | and gets |
/// |---|---|---|
/// | answer a command | `reply`, `refuse`, `forward`, or nothing | `command`, before |
/// | ask one node | `request` | `requestEnded`, once |
/// | search for a target | `query` | `queryReply` for each answer without an error, then `queryEnded` |
/// | store something at the closest nodes | `commit`, with what the query found | `commitEnded`; an error when no node took it |
/// | stop waiting | `cancel` | the end, with the error `cancelled` |
///
/// Each of these tasks ends exactly once, also when nothing could be sent. A request that came with a token which is not
/// valid any more was answered already and causes no event. To relay a command, `forward` sends it on with its transaction,
/// and `reply(to:at:)` answers the client that the value names. Sockets from 2 on are the module's own: it passes their
/// datagrams to `receive`, and names one in ``RequestOptions/socket``.
///
/// ## Limits
///
/// The memory and work that other nodes can cause is bounded: 20 nodes for each length of a common prefix, 1000 nodes
/// asked in a query, 10 checks after hints, 3 pings for places in the table, 256 delayed answers, and for each host the
/// bytes of answers that are longer than their requests.
///
/// Source: docs/reference/formats/dht.md.
public enum DHTRPC {
  /// The time between two ticks, in which a node looks after its table, in milliseconds.
  public static let tickMilliseconds = TickCounters.milliseconds
}
