package import Autobase
import ByteCoding
import HypercoreCrypto
package import ToolKit
import Transport
import TransportToolKit
package import VerifiedReader

extension ReadFailure: ToolErrorConvertible {
  package var toolError: ToolError {
    let checkpoint =
      "to trust the nodes anyway, ask an operator for the key that "
      + "`registry-admin key system` prints, and pass it as --system KEY"
    func text(_ key: Fixed32) -> String { KeyIdentifier.encode(key) }
    func older(_ key: Fixed32, _ found: String, _ hints: [String] = []) -> ToolError {
      ToolError(
        .temporary, "the data of the nodes is older than the data that this machine read earlier: \(found)",
        hints: [
          "the nodes may still be catching up; read from another node, or try again",
          "pass --at LENGTH to read an older state, or delete "
            + "\(ToolEnvironment.path(key) ?? "") to make this machine forget what it read earlier",
        ] + hints)
    }
    return switch self {
    case .notAnnounced(let key): .notAnnounced(key, option: "--peer")
    case .noNodeAnswers(let time): ToolError(.temporary, "no node answered within \(time) ms")
    case .noPeerAnswers(let time): ToolError(.temporary, "no peer answered within \(time) ms")
    case .noState(let key):
      ToolError(
        .temporary, "no node has a signed state of the registry \(text(key))",
        hints: ["the nodes may belong to another registry, or lack the registry's older logs", checkpoint])
    case .noChain(let key):
      ToolError(
        .integrity,
        "cannot verify the nodes' data: the nodes sent no proof that their data belongs to the key \(text(key))",
        hints: ["the nodes may belong to another registry", checkpoint])
    case .otherHistory:
      ToolError(
        .integrity, "the nodes now have a different history from the one that this machine read earlier",
        hints: [
          "either an operator forced a replacement of the indexers, or "
            + "somebody is using the secret key of a former indexer", checkpoint,
        ])
    case .olderView(let key, let length, let seen):
      older(key, "the nodes' view has \(length) blocks, but the view had \(seen) blocks at the earlier read")
    case .olderIndexers(let key, let wereForced):
      older(
        key, "the nodes have not seen the latest change of indexers",
        wereForced
          ? [
            "if this machine last read from a test cluster that was restored from a backup, "
              + "pass --system KEY once to trust the original nodes again", checkpoint,
          ]
          : [])
    case .foreignCheckpoint(let key):
      ToolError(.integrity, "the key given with --system does not belong to the registry \(text(key))")
    case .severalViews(let keys):
      ToolError(
        .usage,
        "cannot tell which view to read, because the base has several: " + keys.map(text).joined(separator: " "),
        hint: "choose a view with --view KEY")
    case .noIndexer(let nodes):
      ToolError(
        .temporary, "cannot trust the nodes that answered, because none of them is an indexer of the registry",
        hint: "to trust a node that is not an indexer, specify that node as KEY@ADDRESS: "
          + "\(nodes.map(\.description).joined(separator: " "))")
    case .unknownIndexers(let key):
      ToolError(
        .temporary, "cannot verify the view \(text(key)), because the nodes do not know yet which indexers sign it")
    case .noBlocks(let key, let claims):
      ToolError(
        .temporary, "no peer has blocks of the view \(text(key))",
        hints: [
          "the view key changes when indexers are added or removed; use --base with the base key, which never changes"
        ] + claims)
    case .lastPeerLost(let reason): ToolError(.temporary, "the connection to the last remaining peer ended: \(reason)")
    case .late(let block, let time):
      ToolError(
        .temporary,
        "\(block.map { "block \($0)" } ?? "the head of the view (its length and signature)") "
          + "did not arrive within \(time) ms",
        hints: block == nil
          ? []
          : ["the peers may be slow, or may have deleted the block in a compaction; try again, or ask another node"])
    case .notFetched(let block, let reason): ToolError(.temporary, "block \(block) cannot be fetched: \(reason)")
    }
  }
}

extension ProofFile.Failure: ToolErrorConvertible {
  package var toolError: ToolError {
    let copying = "create a proof with --save-proof; a proof is a binary file, so do not edit or convert it"
    return switch self {
    case .noChain:
      ToolError(
        .temporary,
        "the node cannot make a proof, because it lacks the chain (the "
          + "signed record of each change of the indexers)",
        hint: "wait until the running node has fetched the chain from its peers, or "
          + "ask another node with --base KEY --peer ADDRESS")
    case .unprovable:
      ToolError(.usage, "cannot save a proof: --save-proof works only for an unencrypted base with exactly one view")
    case .noProof(let path): ToolError(.usage, "\(path) is not a proof", hint: copying)
    case .laterVersion(let path):
      ToolError(
        .incompatible,
        "the proof \(path) has a newer format than this version of hypertools can read; upgrade hypertools",
        hint: copying)
    case .damaged(let path): ToolError(.integrity, "\(path) is damaged, or was changed")
    case .foreign(let path, let base):
      ToolError(
        .integrity, "\(path) is not a proof for the registry \(KeyIdentifier.encode(base))",
        hint:
          "the proof may be damaged, or belong to another registry; if it was "
          + "saved with --system KEY, pass the same key now")
    case .otherQuestion(let path):
      ToolError(
        .integrity, "the proof \(path) does not cover this query",
        hint: "a proof holds only the data for the query with which it was saved")
    }
  }
}

extension BaseView.Unclear: ToolErrorConvertible {
  package var toolError: ToolError {
    let list = views.map { "\($0.name ?? "a view of unknown name") (\(KeyIdentifier.encode($0.checkout.key)))" }
    let problem =
      wanted.map { "the base has no view called \($0), or that view is empty" }
      ?? (views.count == 1 ? "the view's name is needed to decrypt the view" : "the base has several views")
    return ToolError(
      .usage, problem,
      hints: [
        "the \(views.count == 1 ? "only view is" : "views are") " + list.joined(separator: ", "),
        "choose a view with --view-name NAME, where NAME is what the Node.js "
          + "application passes to store.get() in its open() function"
          + (isEncrypted ? "" : "; or pass --view KEY instead of --base"),
      ])
  }
}

extension ReplacedView: ToolErrorConvertible {
  package var toolError: ToolError {
    let new = KeyIdentifier.encode(successor)
    let check =
      teller.map {
        [
          "the new view key comes only from the peer \($0); if you do not trust "
            + "that peer, ask an operator of the registry for the key"
        ]
      }
      ?? []
    return ToolError(
      .incompatible,
      "the view \(KeyIdentifier.encode(key)) was replaced when the indexers changed; the new view key is \(new)",
      hints: ["to read the current records, pass --view \(new), or use --base"] + check)
  }
}
