import Backups
import ToolKit

/// Prints what a backup or a restore says.
struct MessageReporter: BackupReporter {
  func note(_ text: String) { Messages.note(text) }
  func warning(_ text: String) { Messages.warning(text) }
  func hint(_ text: String) { Messages.hint(text) }
}
