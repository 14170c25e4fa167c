import ArgumentParser
import ToolKit

struct BackupCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "backup", abstract: "Back up the whole store to a file or a repository, even while the node runs.",
    usage: """
      registry-admin backup [<options>] <file>
      registry-admin backup [<options>] --repository <dir>
      registry-admin backup [<options>] --discontinue
      """)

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

  @Flag(
    name: .customLong("force"),
    help: "Accept a backup that lacks something, that replaces a fuller one, or whose secrets others can read.")
  var isForced = false

  @Option(
    name: .customLong("repository"),
    help: ArgumentHelp(
      "Add a snapshot to the backup repository in this folder, which stores each large file only once.",
      valueName: "dir"),
    completion: .directory, transform: BackupFolder.parse)
  var repository: String?

  @Option(
    name: .customLong("keep-within"),
    help: ArgumentHelp(
      "If the new snapshot is complete, delete the snapshots that are older than this age, such as 30d.",
      valueName: "age"),
    transform: DurationArgument.age)
  var keptAge: DurationArgument?

  @Flag(
    name: .customLong("scrub"),
    help: """
      Before the backup, verify a part of the files in --repository, and replace \
      those that are damaged. Each run verifies the next part.
      """)
  var scrubs = false

  @Flag(
    name: .customLong("discontinue"), help: "Make no backup, but tell all nodes to stop expecting backup snapshots.")
  var discontinues = false

  @Argument(help: ArgumentHelp("The backup file; - is standard output.", valueName: "file"))
  var target: String?

  var file: String { target ?? "" }

  func validate() throws {
    if discontinues {
      guard target != nil || repository != nil || keptAge != nil || scrubs || hasSecrets || allowsDamage || isForced
      else { return }
      throw ValidationError("--discontinue makes no backup, so it takes no file and no other backup options.")
    }
    if target == nil, repository == nil { throw ValidationError("Missing expected argument '<file>'") }
    if repository != nil, target != nil { throw ValidationError("--repository cannot be combined with a file.") }
    if repository == nil, keptAge != nil || scrubs {
      throw ValidationError("\(scrubs ? "--scrub" : "--keep-within") needs --repository.")
    }
  }
}
