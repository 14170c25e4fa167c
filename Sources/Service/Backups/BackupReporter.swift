/// Hears what a backup or a restore has to say while it runs.
///
/// This module saves a node's store and brings it back. ``Backup`` writes a file or a snapshot, after the same
/// ``BackupFindings``. ``SnapshotCatalog`` tells the histories of a repository apart, for ``Thinning`` and for the choice
/// of a snapshot. ``StoreRestoration`` makes a store, and ``ModelRestoration`` publishes one model again.
package protocol BackupReporter {
  func note(_ text: String)
  func warning(_ text: String)
  /// What to do about the last note or warning.
  func hint(_ text: String)
}
