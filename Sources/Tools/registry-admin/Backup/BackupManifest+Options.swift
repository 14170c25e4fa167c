import HypercoreArchive
import NodeToolKit

extension BackupManifest {
  /// The options of the node that was backed up; nil if the backup has none.
  ///
  /// Anybody may have written a backup, and an operator may paste these options into a shell. So unknown words are left out,
  /// and so are the options that a backup never keeps.
  var nodeOptions: OptionList? { OptionList(among: options ?? []).forBackup }
}
