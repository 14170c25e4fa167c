import ArgumentParser
import ToolKit

/// A node's scheduled backups and compactions.
struct JobSettings {
  var folder: String?
  var includesSecrets = false
  var backupAge: DurationArgument?
  var historyAge: DurationArgument?
  var dropsHashes = false

  func validate() throws {
    for (option, age) in [("--keep-backups", backupAge), ("--keep-history", historyAge)] where age?.milliseconds == 0 {
      throw ValidationError("\(option) must be an age above 0, such as 30d")
    }
  }
}
