public import Hyperbee
import HypercoreCrypto
public import Hyperdrive
package import Models
import Registry
package import RegistryNode
public import ToolKit
import ViewToolKit

extension DriveError: ToolErrorConvertible {
  public var toolError: ToolError {
    switch self {
    case .aboveRoot, .notAFile: ToolError(.usage, description)
    case .tooManyLinks, .notAVersion, .notATruncation: ToolError(.negative, description)
    case .damagedEntry, .damagedBlockMap, .noContentKey: ToolError(.integrity, description)
    case .notWritable:
      ToolError(.refused, description, hint: "write to it in the store that created it")
    case .contentsChanged: ToolError(.temporary, description, hint: "run it again")
    case .nothingKnown:
      ToolError(.temporary, description, hint: "\(here: "hc-drive get --peer KEY@ADDRESS DRIVE") asks another peer")
    case .contentMissing:
      ToolError(.negative, description, hint: "--peer KEY@ADDRESS fetches what is missing from a peer")
    }
  }
}

extension BeeError: ToolErrorConvertible {
  public var toolError: ToolError {
    ToolError(
      .integrity, "the list of files cannot be read: it is encrypted with another key, or damaged",
      hints: [
        "an encrypted drive needs --encryption-key FILE, and no other drive takes one",
        "\(here: "hc-log verify") checks the stored blocks",
      ])
  }
}

extension Publication.Failure: ToolErrorConvertible {
  package var toolError: ToolError {
    switch self {
    case .fixedTag(let tag, let name):
      ToolError(
        .refused, "\(name) has \(tag) already, and a tag never moves",
        hint: "choose another name, or delete it first: \(here: "hc-drive tag --delete \(SafeText.word(name)) \(tag)")")
    case .mirror(let name):
      ToolError(
        .refused, "\(name) is a mirror of another hub, and takes no changes", hint: "publish under another name")
    case .noMirror(let name):
      ToolError(
        .refused, "\(name) is one of the registry's own, and cannot become a mirror", hint: "rename or delete it first")
    case .tooLarge(let count):
      ToolError(
        .usage,
        "a version may take 1 MiB with the paths and hashes of its files, about 12,000; these \(count) take more",
        hint: "leave some out with --exclude, or put them into an archive")
    case .noVersion(let id, let name): ToolError(.negative, "\(name) has no version \(id.short)")
    case .unreadable(let id, let name, let reason):
      ToolError(.incompatible, "the version \(name)@\(id.short) cannot be read: \(reason)")
    }
  }
}

extension ModelFailure: ToolErrorConvertible {
  package var toolError: ToolError {
    func listing(_ name: String) -> String {
      "\(here: "hc-drive versions \(SafeText.word(name))") lists them; of an id, give at least five digits"
    }
    return switch self {
    case .nodeNotRunning:
      ToolError(
        .temporary, "the node of this store is not running", hint: "start it, or name another with --server KEY@ADDRESS"
      )
    case .otherView(let found, let place):
      ToolError(
        .integrity, "\(place) has the view \(KeyIdentifier.encode(found)), and not that of --view",
        hint: "it may be another registry; `registry-admin key base` on a node prints the key for --base")
    case .noModel(let name):
      ToolError(.negative, "the registry has no model \(name)", hint: ToolError.listingHint)
    case .inTrash(let address):
      ToolError(
        .negative, "\(address.text) is in the trash", hint: QuotedCommand.aimingAll(in: address.remedy, at: .here))
    case .noVersions(let name):
      ToolError(
        .negative, "\(name) has no versions", hint: QuotedCommand.aimingAll(in: SignedRegistry.pinning(name), at: .here)
      )
    case .noRevision(let revision, let name):
      ToolError(.negative, "\(name) has no branch, tag or version \(revision)", hint: listing(name))
    case .ambiguousRevision(let revision, let name):
      ToolError(.usage, "several versions of \(name) begin with \(revision)", hint: listing(name))
    case .badName(let flaw): ToolError(.usage, "the model's \(flaw)")
    case .nameOfVersion(let name):
      ToolError(
        .usage, "\(name) is not a name for a new model",
        hint: "give the name alone; --tag and --branch name the version")
    case .earlierChangeUnsigned(let waits):
      ToolError(
        .temporary, "an earlier change of the model waits for a majority, so this one was not made", hints: waits)
    case .unconfirmed(let waits):
      ToolError(
        .temporary, "the node waits for a majority of the indexers to confirm its state: nothing has changed",
        hints: waits)
    case .missingBlock(let index, let isNodeRunning):
      ToolError(
        .temporary, "the store lacks block \(index) of the registry, which its node fetches from the others",
        hint: isNodeRunning
          ? "try again, or name another node with --server; \(here: "registry-admin status") tells whom it reaches"
          : "start the node")
    case .alwaysOvertaken: ToolError(.temporary, "other writers kept changing the model first", hint: "run it again")
    case .unsigned(let change, let silence, let waits):
      ToolError(
        .temporary,
        "\(change) is not signed, and may still take effect: "
          + (silence?.toolError.message ?? "it waits for a majority of the indexers"),
        hints: waits + ["run the same command again: it finds out the outcome, and does what is left"])
    case .stalled(let name, let obstacle, let isNew):
      Self.error(
        name, obstacle, isNew ? "the version is on no branch, and will not take effect" : "nothing has changed")
    }
  }

  private static func error(_ name: String, _ obstacle: Obstacle, _ outcome: String) -> ToolError {
    let again = "the same command goes on with what the nodes have"
    switch obstacle {
    case .silence(let silence):
      var error = silence.toolError
      error.message += "; " + outcome
      return error
    case .signatures(let waits):
      return ToolError(
        .temporary, "\(name) waits for a majority of the indexers to sign: \(outcome)", hints: waits + [again])
    case .copies(let reply, let place):
      let cause =
        reply.obstacle.map { "\(place) cannot keep it: \($0)" }
        ?? "a member keeps a replica if it runs with --drives and has room; its `registry-admin status` says more"
      return ToolError(
        .temporary,
        "\(name) has \(reply.holders.count) of \(counted(reply.needed, "copy", "copies")), and waits for "
          + "\(reply.lacking.joined(separator: ", ")): \(outcome)", hints: [cause, again])
    }
  }
}

extension ToolError {
  /// `hdb-view` needs no running node, but cannot call one.
  package static var listingHint: String {
    (CommandTarget.ofProcess.namesServers ? "\(here: "rpc-call list-entries")" : "\(here: "hdb-view scan")")
      + " lists the entries"
  }
}
