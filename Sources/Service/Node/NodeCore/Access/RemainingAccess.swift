import Autobase
import Basics
package import ByteCoding
import Corestore
import Glibc
import Hypercore
import HypercoreCrypto
package import JSON
import Registry

/// The ways by which the machine of a removed member could still get in. A removal ends none of them: the machine may
/// go on as a read replica, and others use the tokens that were granted there.
package struct RemainingAccess {
  package struct Way {
    /// Programs rely on the raw values.
    package enum Kind: String {
      case keyGrant = "key-grant"
      case grantedThere = "granted-there"
      case addedThere = "added-there"
      case nodePermission = "node-permission"
      case clusterSecret = "cluster-secret"
      case invitation, review
      case isPublic = "public"
    }

    package let kind: Kind
    package let text: String
    /// The commands that end it, if any do.
    package let commands: [String]
  }

  /// What a member's log has set up.
  private struct History {
    var credentials: Set<Fixed32> = []
    var members: Set<Fixed32> = []
  }

  package private(set) var ways: [Way] = []
  private let node: RegistryNode
  /// The keys of the member's server and tools; empty if they are not known.
  private let keys: [Fixed32]
  private let now: UInt64

  /// - Parameters:
  ///   - live: nil if no node runs.
  ///   - readsLog: whether to read the member's whole log, to tell its grants from the others.
  package init(of member: Fixed32, at node: RegistryNode, _ live: LiveStatus?, readsLog: Bool) {
    (self.node, now) = (node, node.store.context.clock())
    let server = (try? node.serverKeys()).flatMap { $0.named(for: member) ?? $0.guess(for: member) }
    keys = (try? node.card(of: member))?.callerKeys ?? [server].compactMap(\.self)
    let isPrivate = (try? node.privacy().isPrivate) != false
    let isRestricted = isPrivate || (try? node.settings().isRestricted()) != false
    if isRestricted {
      let history = readsLog ? try? history(of: member) : nil
      do { try addGrants(history) } catch {
        add(.review, "this node cannot read the grants yet: review them at another node")
      }
      addMembers(history?.members.subtracting([member]) ?? [])
    }
    addInvitations()
    addClusterSecret(live)
    if live?.permittedWriters.contains(member) == true {
      add(
        .nodePermission,
        "the removed node still has a permission at this node. Delete the removed node's "
          + "line from the --rights file, or restart this node without the option that gives "
          + "the permission (--allow-write, --admin or --open-write)")
    }
    guard isRestricted || !ways.isEmpty else { return }
    add(
      .review,
      "each node's own options and permissions files still apply: "
        + (keys.isEmpty
          ? "look in those options and files, and in --peer, for the removed node's keys"
          : "look in those options and files for the keys "
            + "\(keys.map { KeyIdentifier.encode($0) }.joined(separator: " and "))")
        + "; also replace every token that is known on the removed node's machine")
    if !isPrivate {
      add(.isPublic, "the database is public, so whoever reaches a node can read it", "registry-admin privacy private")
    }
  }

  package var json: JSON {
    .array(
      ways.map {
        [
          "kind": .string($0.kind.rawValue), "text": .string($0.text),
          "commands": .array($0.commands.map { .string($0) }),
        ]
      })
  }

  /// The command that ends the grants of a name.
  package static func revoking(_ name: String) -> String {
    "registry-admin revoke " + (name.utf8.first == UInt8(ascii: "-") ? "-- " : "") + SafeText.word(name)
  }

  private mutating func add(_ kind: Way.Kind, _ text: String, _ commands: String...) { add(kind, text, all: commands) }

  private mutating func add(_ kind: Way.Kind, _ text: String, all commands: [String]) {
    ways.append(Way(kind: kind, text: text, commands: commands))
  }

  /// - Parameter history: nil if it is unknown, so that the member may have made any grant.
  private mutating func addGrants(_ history: History?) throws {
    // A suspended grant counts, since `grants --resume` brings it back.
    var rest = try node.settings().holders().map { [now] holder in
      (name: holder.holderName, credentials: holder.grants.filter { !$0.hasExpired(at: now) }.map(\.credential))
    }.filter { !$0.credentials.isEmpty }
    func take(_ kind: Way.Kind, _ text: String, where isMeant: (Fixed32) -> Bool) {
      let names = rest.filter { $0.credentials.contains(where: isMeant) }.map(\.name)
      rest.removeAll { $0.credentials.contains(where: isMeant) }
      guard !names.isEmpty else { return }
      add(kind, "\(text): \(names.joined(separator: ", "))", all: names.map(Self.revoking))
    }
    take(.keyGrant, "the removed node still has access, because these grants name its keys", where: keys.contains)
    guard let history else {
      return take(.review, "review these grants, which the removed node may have made or seen") { _ in true }
    }
    take(.grantedThere, "review these grants, which the removed node has made", where: history.credentials.contains)
    guard !rest.isEmpty else { return }
    add(
      .review,
      "also review the \(counted(rest.count, "other name")) in `registry-admin grants`. Revoke a grant if its "
        + "token was ever sent to the removed node, or if that node's machine holds its token or identity file")
  }

  private mutating func addMembers(_ added: Set<Fixed32>) {
    let present = added.filter { [node] in $0 != node.localKey && (try? node.presentMember($0)) != nil }
      .sorted().map { KeyIdentifier.encode($0) }
    guard !present.isEmpty else { return }
    add(
      .addedThere, "review these members, which the removed node has added: \(present.joined(separator: ", "))",
      all: present.map { "registry-admin remove-writer \($0)" })
  }

  private mutating func addInvitations() {
    let pending = (try? PendingJoins(node).all()) ?? []
    let open = ((try? Invitations(of: node).items) ?? []).filter { [now] item in
      item.user.map(pending.contains) ?? (item.expiry > now)
    }
    guard !open.isEmpty else { return }
    add(
      .invitation,
      "anyone with an open invitation can join; this node has issued "
        + "\(open.count), and other nodes may have issued more",
      all: open.map { "registry-admin invite --withdraw \($0.id)" })
  }

  private mutating func addClusterSecret(_ live: LiveStatus?) {
    let file = live?.secretFile
    guard file != nil || live == nil && node.clusterAddress != nil else { return }
    for wait in live?.secretWaits ?? [] { add(.clusterSecret, wait.sentence) }
    add(
      .clusterSecret,
      "the removed node can join again if it knows the current --cluster-secret. To prevent that, "
        + "create a new secret and copy it to all remaining nodes; no restart is needed",
      // A container gets the file from outside, and cannot write it.
      all: file.flatMap { access($0, W_OK) == 0 ? ["openssl rand -hex 32 >\(SafeText.word($0))"] : nil } ?? [])
  }

  /// - Throws: if a part of the log is not here, as after a compaction.
  private func history(of member: Fixed32) throws -> History {
    var history = History()
    let (applied, logs) = (try node.base.member(member)?.length ?? 0, node.store.namespace(RegistryNode.namespace))
    guard try applied > 0 || logs.has(key: member) else { return history }
    let (log, definition) = (try logs.get(key: member, isReadOnly: true), try node.newestDefinition())
    let wanted = [DatabaseOperation.Common.configure, .addWriter, .addPlainWriter].map(\.rawValue)
    for index in 0..<max(applied, log.length) {
      guard let value = try OplogMessage(decoding: log.block(at: index)).value else { continue }
      var reader = Reader(value.span.bytes)
      guard let id = try? reader.uint(), wanted.contains(id) else { continue }
      switch try? definition.operation(value) {
      case .addWriter(let key)?, .addPlainWriter(let key)?: if let key = Fixed32(key) { history.members.insert(key) }
      case .configure(let change)?: history.credentials.formUnion(change.grants.map(\.credential))
      default: break
      }
    }
    return history
  }
}

extension NodeCard {
  /// The keys with which a node, and the tools on its store, connect to others.
  package var callerKeys: [Fixed32] { [server] + [contact?.tools].compactMap(\.self) }
}

extension RegistryNode {
  private static let clusterAddressKey = "hypertools/cluster-address"

  /// The address of `--cluster` that last led to this node.
  package var clusterAddress: String? {
    (try? base.local?.userData(Self.clusterAddressKey)).map { String(decoding: $0, as: UTF8.self) }
  }

  package func keep(clusterAddress: String) throws {
    try store.write { try base.local?.setUserData(Self.clusterAddressKey, Array(clusterAddress.utf8)) }
  }
}
