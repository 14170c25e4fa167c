import Corestore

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
}
