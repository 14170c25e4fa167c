import HypercoreArchive
import NodeToolKit

extension BackupManifest {
  /// The options of the node that was backed up; nil if the backup has none, or has words that are no options.
  ///
  /// Anybody may have written a backup, and an operator may paste these options into a shell. So a name must be a plain
  /// word, and the options that a backup never keeps are left out.
  var nodeOptions: OptionList? {
    // A restore does not need the options, so words that cannot be parsed do not prevent it.
    guard let options, let list = try? OptionList(words: options), list.names.allSatisfy(Self.isOptionName) else {
      return nil
    }
    let kept = list.filter { !$0.isCommand && !$0.actsOnStore }
    return kept.options.isEmpty ? nil : kept
  }

  private static func isOptionName(_ name: String) -> Bool {
    name.utf8.allSatisfy { "-abcdefghijklmnopqrstuvwxyz0123456789".utf8.contains($0) }
  }
}
