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
      "--system KEY trusts the key that `registry-admin key system` prints on a node; ask an operator for it"
    func text(_ key: Fixed32) -> String { KeyIdentifier.encode(key) }
    func older(_ key: Fixed32, _ found: String, _ hints: [String] = []) -> ToolError {
      ToolError(
        .temporary, "the nodes have an older state than was read here before: \(found)",
        hints: [
          "they may be catching up; name another node, or try again",
          "--at LENGTH reads an older state; without \(ToolEnvironment.path(key) ?? "") any state will do",
        ] + hints)
    }
    return switch self {
    case .notAnnounced(let key): .notAnnounced(key, option: "--peer")
    case .noNodeAnswers(let time): ToolError(.temporary, "no node answered within \(time) ms")
    case .noPeerAnswers(let time): ToolError(.temporary, "no peer answered within \(time) ms")
    case .noState(let key):
      ToolError(
        .temporary, "no node has a signed state of the registry \(text(key))",
        hints: ["they may belong to another registry, or lack its older logs", checkpoint])
    case .noChain(let key):
      ToolError(
        .integrity, "no chain of proofs leads from \(text(key)) to the state of the nodes",
        hints: ["they may belong to another registry", checkpoint])
    case .otherHistory:
      ToolError(
        .integrity, "the state of the nodes does not follow the one that was read here before",
        hints: ["the indexers were replaced by force, or somebody has the secret key of a former indexer", checkpoint])
    case .olderView(let key, let length, let seen): older(key, "\(length) blocks of the view, not \(seen)")
    case .olderIndexers(let key, let wereForced):
      older(
        key, "they do not know the later indexers",
        wereForced
          ? ["if you have read from a restore drill, one read with --system KEY returns to these nodes", checkpoint]
          : [])
    case .foreignCheckpoint(let key):
      ToolError(.integrity, "the core of --system belongs to another registry than \(text(key))")
    case .severalViews(let keys):
      ToolError(
        .usage, "the base has several views: " + keys.map(text).joined(separator: " "), hint: "--view KEY names one")
    case .noIndexer(let nodes):
      ToolError(
        .temporary, "no node that answers is an indexer of the registry",
        hint: "to trust another, name it with its key: \(nodes.map(\.description).joined(separator: " "))")
    case .unknownIndexers(let key):
      ToolError(.temporary, "the nodes do not know the indexers of the view \(text(key)) yet")
    case .noBlocks(let key, let claims):
      ToolError(
        .temporary, "no peer has blocks of the view \(text(key))",
        hints: [
          "the key changes when indexers are added or removed; the base key, for --base, does not"
        ] + claims)
    case .lastPeerLost(let reason): ToolError(.temporary, "the connection to the last peer ended: \(reason)")
    case .late(let block, let time):
      ToolError(
        .temporary, "\(block.map { "block \($0)" } ?? "the head of the view") did not arrive within \(time) ms",
        hints: block == nil
          ? [] : ["the peers may be slow, or lack it, as after a compaction: try again, or ask another node"])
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
        .temporary, "the node has no chain of proofs from the base key to its state",
        hint: "a running node gets that chain from its peers; --base KEY --peer ADDRESS asks another node")
    case .unprovable: ToolError(.usage, "--save-proof needs a base that has one view, and is not encrypted")
    case .noProof(let path): ToolError(.usage, "\(path) is not a proof", hint: copying)
    case .laterVersion(let path): ToolError(.incompatible, "\(path) is a proof of a later version", hint: copying)
    case .damaged(let path): ToolError(.integrity, "\(path) is damaged, or was changed")
    case .foreign(let path, let base):
      ToolError(
        .integrity, "\(path) is not a proof for the registry \(KeyIdentifier.encode(base))",
        hint: "it may be one for another registry, be damaged, or need the --system with which it was made")
    case .otherQuestion(let path):
      ToolError(
        .integrity, "\(path) does not answer this question",
        hint: "a proof holds only the data for the query with which it was saved")
    }
  }
}

extension BaseView.Unclear: ToolErrorConvertible {
  package var toolError: ToolError {
    let list = views.map { "\($0.name ?? "one of unknown name") (\(KeyIdentifier.encode($0.checkout.key)))" }
    let problem =
      wanted.map { "the base has no view called \($0), or that view is empty" }
      ?? (views.count == 1 ? "the view can only be decrypted with its name" : "the base has several views")
    return ToolError(
      .usage, problem,
      hints: [
        "there \(views.count == 1 ? "is" : "are") " + list.joined(separator: ", "),
        "--view-name NAME chooses one by the name that the program gives to store.get in its function open"
          + (isEncrypted ? "" : "; or --view KEY, in place of --base"),
      ])
  }
}

extension ReplacedView: ToolErrorConvertible {
  package var toolError: ToolError {
    let new = KeyIdentifier.encode(successor)
    let check = teller.map { ["only \($0) says so: if you do not trust it, ask an operator of the registry"] } ?? []
    return ToolError(
      .incompatible, "the view \(KeyIdentifier.encode(key)) ended when its indexers changed; its key is now \(new)",
      hints: ["--view \(new) reads the present records, and so does --base"] + check)
  }
}
