import ArgumentParser
import ToolKit

struct AdoptCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "adopt",
    abstract: "Make a store writable again after it was copied or moved.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var options: OutputOptions

  @Flag(name: .customLong("dry-run"), help: "Say what would be done, and change nothing.")
  var isDryRun = false

  @Flag(
    name: .customLong("force"),
    help: "Adopt the store even if the original still exists; the original must never run again.")
  var isForced = false
}
