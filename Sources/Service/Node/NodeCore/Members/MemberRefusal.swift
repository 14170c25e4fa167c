package import ByteCoding
import HypercoreCrypto
import RegistryCalls

/// The reason why ``MemberCheck`` refuses a change, with its texts for operators and for callers.
package struct MemberRefusal: Error {
  package enum Reason: Sendable {
    /// The key is this node's server key, or the key of the view.
    case otherKey
    /// The key is that of the system core.
    case systemKey
    case notAWriter
    /// The removal of the indexer is recorded, but not final.
    case alreadyLeaving
    /// The writer gets a vote with its first log entry, and no operation can prevent that.
    case votePending
    /// The node computes another view than the majority.
    case viewDiffers
    /// A replacement would remove all indexers.
    case lastIndexerReplaced
    /// The node runs a release before ``OldestRelease``.
    case tooOld
    /// The key is the server key of another node, or the key of that node's tools.
    case keyOfNode(Fixed32, isServer: Bool)
    /// The writer was added with a vote, and so cannot replace a plain writer.
    case keepsVote(inPlaceOf: Fixed32)
    /// A private node would not recognize these indexers. The strangers are the peers that it would not let in.
    case lockedOut([Fixed32], strangers: [Fixed32])
    case lastIndexer(MemberCheck.Change)
    /// The node lacks the program with this file name.
    case missingProgram(String)
    case tooMany(TooManyIndexers)
    /// Too few of the indexers after the change are up.
    case noMajority(MemberCheck.Change, silent: [Fixed32], needed: Int)
    /// These indexers have full disks, and the other indexers that are up are no majority.
    case noRoom([Fixed32], needed: Int)
    /// The member has the last replica of this version, and of `more` other versions.
    case lastCopy(of: String, more: Int)
  }

  package let reason: Reason
  /// The writer that the change is about.
  package let key: Fixed32

  init(_ reason: Reason, _ key: Fixed32) {
    self.reason = reason
    self.key = key
  }

  /// The code that a caller gets.
  var code: FailureCode {
    switch reason {
    case .otherKey, .systemKey, .keyOfNode: .notAWriterKey
    case .notAWriter, .alreadyLeaving, .votePending, .keepsVote: .notAWriter
    case .viewDiffers, .tooOld, .missingProgram: .viewDiffers
    case .lastIndexer, .lastIndexerReplaced: .lastIndexer
    case .tooMany: .tooManyIndexers
    case .noMajority, .noRoom, .lockedOut: .tooFewLeft
    case .lastCopy: .lastCopy
    }
  }

  /// The reason in words.
  ///
  /// - Parameter name: the text for a key.
  package func text(_ name: (Fixed32) -> String) -> String {
    switch reason {
    case .otherKey: "\(name(key)) is this node's server key or view key, not the key of a writer"
    case .systemKey: "\(name(key)) is the system key of the database, not the key of a writer"
    case .keyOfNode(let owner, let isServer):
      "\(name(key)) is the "
        + "\(isServer ? "server key" : "key used by the tools") of \(name(owner)), not the key of a writer"
    case .lastIndexerReplaced: "the last indexer cannot be replaced"
    case .keepsVote:
      "\(name(key)) cannot replace a plain writer: it was once added as an indexer, and would keep its vote"
    case .lockedOut(let indexers, _):
      "signing may stop if the database becomes private: nodes would not recognize "
        + "indexers that send no heartbeats, and a majority needs these ones: "
        + indexers.map(name).joined(separator: ", ")
    case .notAWriter: "\(name(key)) is not a writer"
    case .alreadyLeaving: "the removal of \(name(key)) is already recorded, but not final yet"
    case .votePending: "\(name(key)) was added as an indexer, but becomes one only when it writes its first log entry"
    case .viewDiffers: "\(name(key)) cannot become an indexer: its view differs from the view of the majority"
    case .tooOld: "\(name(key)) cannot become an indexer: it runs a release before \(OldestRelease.version)"
    case .missingProgram(let file): "\(name(key)) cannot become an indexer: it lacks programs/\(file)"
    case .lastIndexer(let change): "the last indexer cannot \(change == .remove ? "be removed" : "lose its vote")"
    case .tooMany(let excess): "\(excess)"
    case .noMajority(let change, let silent, let needed):
      "signing would stop: after the \(change == .remove ? "removal" : "change"), \(needed) indexers must "
        + "vote, but these indexers are silent: \(silent.map(name).joined(separator: ", "))"
    case .noRoom(let full, let needed):
      "signing would stop: after the change, \(needed) indexers must vote, "
        + "but these indexers have no disk space left: "
        + full.map(name).joined(separator: ", ")
    case .lastCopy(let version, let more):
      "\(name(key)) has the last replica of \(version)\(more > 0 ? ", and of \(more) more" : "")"
    }
  }

  /// What the user can do next.
  ///
  /// - Parameter force: what the user adds to force the change.
  package func hints(force: String, _ text: (Fixed32) -> String = { KeyIdentifier.encode($0) }) -> [String] {
    switch reason {
    case .otherKey, .systemKey, .keyOfNode: ["use the local key that the new node prints"]
    case .lastIndexerReplaced:
      ["run `registry-admin add-writer \(text(key))`, and remove the old node once the new node is an indexer"]
    case .keepsVote(let lost): ["`registry-admin remove-writer \(text(lost))` removes the lost member"]
    case .lockedOut(_, let strangers):
      [
        "first admit each of these indexers by the server key that it prints: "
          + "`registry-admin add-writer LOCAL-KEY --server-key SERVER-KEY`",
        strangers.isEmpty
          ? nil
          : "these connected peers send no heartbeats and have no permission: "
            + "\(strangers.map(text).joined(separator: ", "))",
        "\(force) makes the database private anyway; "
          + "`registry-admin privacy public` makes it public again, even without a majority",
      ].compactMap(\.self)
    case .notAWriter: ["`registry-admin status` lists the writers"]
    case .alreadyLeaving: ["`registry-admin status` shows what the removal is waiting for"]
    case .votePending:
      [
        "start that node, wait until it has become an indexer, and run this "
          + "command again; its vote cannot be removed before then"
      ]
    case .viewDiffers:
      [
        "give that node the same programs as the other members, and try again; "
          + "`registry-admin status` at that node shows the operation at which the views differ"
      ]
    case .tooOld: ["upgrade that node first"]
    case .missingProgram:
      [
        "run \(ProgramRequest.command) at that node. If the schema gives no sha256 for the program, copy the "
          + "program into that node's store instead. The other members notice the program within seconds"
      ]
    case .lastIndexer: ["add another indexer first"]
    case .tooMany(let excess): [excess.remedy]
    case .noMajority(let change, _, _):
      [
        "start the silent indexers first, or replace a lost indexer with `registry-admin rotate`",
        "\(force) \(change == .remove ? "removes the member" : "makes the change") "
          + "anyway; no write is then signed until enough indexers are back",
      ]
    case .noRoom:
      [
        "first free some space on those disks; `registry-admin status` at each node shows what fills its store",
        "\(force) makes the change anyway; no write is then signed until enough indexers have disk space",
      ]
    case .lastCopy:
      [
        "run another member with --drives and enough disk space, and wait until `hc-drive versions` shows its replica",
        "\(force) makes the change anyway",
      ]
    }
  }

  /// The message that a caller gets.
  var textForCallers: String {
    switch reason {
    // Callers that get no codes from JavaScript nodes know these two texts.
    case .notAWriter, .alreadyLeaving: return "Not a writer"
    case .lastIndexer: return "Cannot remove the last indexer"
    default:
      let parts = [text { KeyIdentifier.encode($0) }] + hints(force: "\"force\": true in the request")
      return "The members were not changed: " + parts.joined(separator: "; ")
    }
  }
}
