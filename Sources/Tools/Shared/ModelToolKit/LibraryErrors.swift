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
      ToolError(.refused, description, hint: "write to the drive in the store that created it")
    case .contentsChanged: ToolError(.temporary, description, hint: "run the command again")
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
        "pass --encryption-key FILE for an encrypted drive, and leave it out for any other drive",
        "\(here: "hc-log verify") checks the stored blocks",
      ])
  }
}

extension Publication.Failure: ToolErrorConvertible {
  package var toolError: ToolError {
    switch self {
    case .fixedTag(let tag, let name):
      ToolError(
        .refused, "the model \(name) already has the tag \(tag), and a tag cannot be moved to another version",
        hint: "choose another name for the tag, or delete the tag first: "
          + "\(here: "hc-drive tag --delete \(SafeText.word(name)) \(tag)")")
    case .mirror(let name):
      ToolError(
        .refused, "the model \(name) is mirrored from another hub, and cannot be changed",
        hint: "publish under another name")
    case .noMirror(let name):
      ToolError(
        .refused,
        "the model \(name) already exists in this registry and is not a "
          + "mirror, so it cannot be mirrored from another hub", hint: "rename or delete the existing model first")
    case .tooLarge(let count):
      ToolError(
        .usage,
        "too many files for one version: the paths and hashes of \(count) "
          + "files exceed the limit of 1 MiB (about 12,000 files)",
        hint: "leave some files out with --exclude, or put them into an archive")
    case .noVersion(let id, let name): ToolError(.negative, "\(name) has no version \(id.short)")
    case .unreadable(let id, let name, let reason):
      ToolError(.incompatible, "the version \(name)@\(id.short) cannot be read: \(reason)")
    }
  }
}

extension ModelFailure: ToolErrorConvertible {
  package var toolError: ToolError {
    func listing(_ name: String) -> String {
      "\(here: "hc-drive versions \(SafeText.word(name))") lists the versions; to "
        + "name a version by its id, give at least five digits"
    }
    return switch self {
    case .nodeNotRunning:
      ToolError(
        .temporary, "this command needs a running node, but the node of this store is not running",
        hint: "start the node, or name another node with --server KEY@ADDRESS"
      )
    case .otherView(let found, let place):
      ToolError(
        .integrity, "\(place) serves a different view (\(KeyIdentifier.encode(found))) from the view given with --view",
        hint: "the node may belong to another registry; run `registry-admin key base` on a node "
          + "of the registry that you want, and pass that key with --base")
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
      ToolError(.usage, "several versions of \(name) have an id that begins with \(revision)", hint: listing(name))
    case .badName(let flaw): ToolError(.usage, "the model's \(flaw)")
    case .nameOfVersion(let name):
      ToolError(
        .usage,
        "cannot use \(name) as the name of a new model, because it would be read "
          + "as a reference to a model or to one of its versions",
        hint: "give only the model's name, and name the version with --tag or --branch")
    case .earlierChangeUnsigned(let waits):
      ToolError(
        .temporary,
        "this change was not made, because an earlier change of the model still "
          + "waits to be signed by a majority of the indexers", hints: waits)
    case .unconfirmed(let waits):
      ToolError(
        .temporary,
        "nothing was changed: the node must first confirm that its data is current, "
          + "and a majority of the indexers has not answered yet",
        hints: waits)
    case .missingBlock(let index, let isNodeRunning):
      ToolError(
        .temporary,
        "block \(index) of the registry is not in this store yet; the store's node has to fetch it from other nodes",
        hint: isNodeRunning
          ? "try again, or name another node with --server; "
            + "\(here: "registry-admin status") shows which members the node can reach"
          : "start the node")
    case .alwaysOvertaken:
      ToolError(
        .temporary, "gave up, because other writers kept changing the model at the same time",
        hint: "run the command again")
    case .unsigned(let change, let silence, let waits):
      ToolError(
        .temporary,
        "\(change) is not signed yet, but may still take effect: "
          + (silence?.toolError.message ?? "a majority of the indexers must sign it first"),
        hints: waits + ["run the same command again to find out the outcome and finish the remaining steps"])
    case .stalled(let name, let obstacle, let isNew):
      Self.error(
        name, obstacle,
        isNew ? "the new version was not published" : "nothing has changed")
    }
  }

  private static func error(_ name: String, _ obstacle: Obstacle, _ outcome: String) -> ToolError {
    let again = "run the same command again to resume; it reuses the data that the nodes already have"
    switch obstacle {
    case .silence(let silence):
      var error = silence.toolError
      error.message += "; " + outcome
      return error
    case .signatures(let waits):
      return ToolError(
        .temporary, "gave up waiting for a majority of the indexers to sign the change of \(name); \(outcome)",
        hints: waits + [again])
    case .copies(let reply, let place):
      let cause =
        reply.obstacle.map { "\(place) cannot store a replica: \($0)" }
        ?? "a member stores replicas only if it runs with --drives and has free space; run "
        + "`registry-admin status` on each member that lacks the replica"
      return ToolError(
        .temporary,
        "gave up waiting for \(reply.lacking.joined(separator: ", ")) to store the files of \(name), which has "
          + "only \(reply.holders.count) of \(counted(reply.needed, "required replica")); \(outcome)",
        hints: [cause, again])
    }
  }
}

extension ToolError {
  /// `hdb-view` needs no running node, but cannot call one.
  package static var listingHint: String {
    (CommandTarget.ofProcess.namesServers ? "\(here: "rpc-call list-entries")" : "\(here: "hdb-view scan")")
      + " lists the models"
  }
}
