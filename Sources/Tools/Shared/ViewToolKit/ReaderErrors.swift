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
          "the nodes may be catching up; name another node, or try again",
          "pass --at LENGTH to read an older state, or remove \(ToolEnvironment.path(key) ?? "") to accept any state",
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
        "cannot verify the data of the nodes: they sent no chain of proofs "
          + "that leads from the key \(text(key)) to their data",
        hints: ["the nodes may belong to another registry", checkpoint])
    case .otherHistory:
      ToolError(
        .integrity, "the state of the nodes does not continue the history that this machine has read before",
        hints: ["the indexers were replaced by force, or somebody has the secret key of a former indexer", checkpoint])
    case .olderView(let key, let length, let seen):
      older(key, "their view has \(length) blocks, but \(seen) were seen earlier")
    case .olderIndexers(let key, let wereForced):
      older(
        key, "they do not know of the latest change of indexers",
        wereForced
          ? [
            "if your earlier read was from a restored test cluster, read once "
              + "with --system KEY to switch back to these nodes", checkpoint,
          ]
          : [])
    case .foreignCheckpoint(let key):
      ToolError(.integrity, "the key given with --system does not belong to the registry \(text(key))")
    case .severalViews(let keys):
      ToolError(
        .usage, "the base has several views: " + keys.map(text).joined(separator: " "),
        hint: "choose a view with --view KEY")
    case .noIndexer(let nodes):
      ToolError(
        .temporary, "no node that answers is an indexer of the registry",
        hint: "to trust a node that is not an indexer, give its address with its key: "
          + "\(nodes.map(\.description).joined(separator: " "))")
    case .unknownIndexers(let key):
      ToolError(.temporary, "the nodes do not know the indexers of the view \(text(key)) yet")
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
    let copying = "--save-proof makes a proof; the file is binary, so copy it unchanged"
    return switch self {
    case .noChain:
      ToolError(
        .temporary, "the node cannot prove its state, because it lacks the chain of proofs that starts at the base key",
        hint: "a running node fetches that chain from its peers; or ask another node with --base KEY --peer ADDRESS")
    case .unprovable: ToolError(.usage, "--save-proof needs a base that has one view, and is not encrypted")
    case .noProof(let path): ToolError(.usage, "\(path) is not a proof", hint: copying)
    case .laterVersion(let path):
      ToolError(
        .incompatible, "the proof \(path) has a newer format than this version of hypertools can read", hint: copying)
    case .damaged(let path): ToolError(.integrity, "\(path) is damaged, or was changed")
    case .foreign(let path, let base):
      ToolError(
        .integrity, "\(path) is not a proof for the registry \(KeyIdentifier.encode(base))",
        hint:
          "the proof may belong to another registry, be damaged, or require the --system key with which it was saved")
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
        "choose a view with --view-name NAME, using the name that the "
          + "application passes to store.get in its open function"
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
          "only the peer \($0) reports the new view key; if you do not trust that "
            + "peer, ask an operator of the registry for the key"
        ]
      }
      ?? []
    return ToolError(
      .incompatible,
      "the view \(KeyIdentifier.encode(key)) was replaced when the indexers changed; the new view key is \(new)",
      hints: ["to read the current records, pass --view \(new), or use --base"] + check)
  }
}
