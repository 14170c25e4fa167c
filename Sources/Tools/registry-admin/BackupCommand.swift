import ArgumentParser
import ToolKit

struct BackupCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "backup", abstract: "Back up the whole store to one file, even while the node runs.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var options: OutputOptions

  @Flag(
    name: .customLong("with-secrets"),
    help: "Include the secrets: anyone who has the file can then write as this node.")
  var hasSecrets = false

  @Flag(
    name: .customLong("allow-damage"),
    help: "Save what can be read of a damaged store, and report the damage.")
  var allowsDamage = false

  @Flag(name: .customLong("force"), help: "Replace a backup that has records, models or programs which this one lacks.")
  var isForced = false

  @Argument(help: "The backup file; - is standard output.")
  var file: String
}
