import ByteCoding
import Corestore
import HypercoreCrypto

/// A reason to wait, or a gap in what is known, that the status of the base does not contain.
struct MoreWait {
  /// The name for programs.
  let name: String
  /// The text for people.
  let text: String

  /// Reports a lack of disk space for the store in a folder.
  static func disk(_ directory: String) -> [MoreWait] {
    Room.shortage(directory).map { [MoreWait(name: "disk-full", text: $0)] } ?? []
  }

  /// The logs do not show which writers are indexers.
  static let indexers = MoreWait(
    name: "indexers", text: "the keys of the indexers, which these logs do not show")
  /// The views are unknown, since this program does not have the rule that creates them.
  static let views = MoreWait(name: "views", text: "the signed lengths of the views, which these logs do not show")

  /// A copy lacks blocks of a writer's log or of a view that the signed state has.
  static func copy(of log: Fixed32, upTo length: UInt64, base: Fixed32) -> MoreWait {
    MoreWait(
      name: "copy",
      text: "missing blocks of the log \(KeyIdentifier.encode(log)), up to "
        + "length \(length); \(wholeCopy(base)) fetches them")
  }

  /// A log cannot be read past a block that a copy lacks, as after a compaction.
  static func hole(at block: UInt64, in log: String) -> MoreWait {
    MoreWait(
      name: "copy",
      text: "block \(block) of \(log), which is missing here; this status ignores "
        + "the rest of that log, and may be far out of date")
  }

  /// A copy lacks old blocks, so its order begins at a later state.
  static func beginning(before systemLength: UInt64, base: Fixed32) -> MoreWait {
    MoreWait(
      name: "copy",
      text: "its older history (up to length \(systemLength) of the system log); "
        + "\(wholeCopy(base)) fetches that history if a peer still has it"
    )
  }

  /// Log entries are final, but the copy of the system core does not have them.
  static func signedState(base: Fixed32) -> MoreWait {
    MoreWait(
      name: "copy",
      text:
        "a signed state that includes all indexed log entries; once the indexers "
        + "have signed such a state, \(wholeCopy(base)) fetches it")
  }

  private static func wholeCopy(_ base: Fixed32) -> String {
    "`hc-log replicate --whole-base \(KeyIdentifier.encode(base))`"
  }
}
