import Autobase
import CompactEncoding
import Corestore
import Hypercore
import RegistryNode
import ToolKit

/// What the commands do and say about the ``ServerKeys`` of members that send no heartbeats.
struct MemberAdmission {
  let node: RegistryNode
  let nodes: KnownNodes
  let options: OutputOptions

  /// The command that admits a member by its server key. Keys that are not known have placeholders.
  static func command(_ writer: Fixed32?, _ server: Fixed32?, _ options: OutputOptions) -> String {
    let (local, server) = (writer.map(options.text) ?? "LOCAL-KEY", server.map(options.text) ?? "SERVER-KEY")
    return "`registry-admin add-writer \(local) --server-key \(server)`"
  }

  /// Stores the server key of a member, unless the store is read-only.
  ///
  /// - Throws: if the key is known to be another one than that member's server key.
  func admit(_ server: Fixed32, as writer: Fixed32) throws {
    let hint = "give the key that the JavaScript node prints after \"server\" or \"RPC server public key\""
    if let own = writer == node.localKey ? node.serverKeyPair?.publicKey : nodes.server(writer) {
      guard own != server else { return }
      throw ToolError(
        .refused, "\(nodes.beside(options.text(writer))) is a hypertools node, and has another server key",
        hint: "leave out --server-key: a hypertools node tells the members its key by itself")
    }
    let logs = try node.base.writers() + [writer, node.base.key, node.base.systemKey, node.viewLog().key]
    if logs.contains(server) {
      throw ToolError(.refused, "\(options.text(server)) is the key of a log, not a server key", hint: hint)
    }
    if server == node.serverKeyPair?.publicKey || nodes.isCallerKey(server) {
      throw ToolError(.refused, "\(nodes.beside(options.text(server))) belongs to a hypertools node", hint: hint)
    }
    guard !node.store.isReadOnly else { return }
    // Naming the stored key again raises its rank, so that it wins over a key that this node has not heard of yet.
    let time = node.store.context.clock()
    try node.changeServerKeys { $0.name(server, for: writer, at: time) }
  }

  /// Refuses to revoke the grants of keys if a member may get in by one of these keys.
  func requireNoMember(among keys: [Fixed32]) throws {
    guard try node.privacy().isPrivate else { return }
    let (serverKeys, writers) = (try node.serverKeys(), try node.base.writers())
    let named = writers.compactMap(serverKeys.named(for:))
    let unexplained = keys.filter { !nodes.isCallerKey($0) && !named.contains($0) }
    guard !unexplained.isEmpty else { return }
    // A node that has just joined may lack the list of members. An urgent revocation must not wait for that list.
    let members = ((try? node.membersWithoutServerKey()) ?? []).filter { writer, guess in
      nodes.server(writer) == nil && guess.map(unexplained.contains) != false
    }
    guard !members.isEmpty else { return }
    throw ToolError(
      .refused,
      "nothing was revoked, because that may lock out a member that sends no heartbeats, and stop all signing: "
        + members.map { options.text($0.writer) }.joined(separator: ", "),
      hints: members.map { writer, guess in
        QuotedCommand.aimingAll(
          in: "first admit the member by the server key that it prints: \(Self.command(writer, guess, options))",
          at: .here)
      } + ["--force revokes the grant anyway"])
  }
}
