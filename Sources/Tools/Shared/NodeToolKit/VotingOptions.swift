import ArgumentParser
package import Autobase
package import RegistryNode
package import ToolKit

/// When an indexer appends to its log.
package struct VotingOptions: ParsableArguments {
  @Option(
    name: .customLong("ack-interval"),
    help: ArgumentHelp(
      "The approximate time that an indexer waits before it votes on the "
        + "writes of other members; 0 means that it never votes.",
      valueName: "time"))
  package var interval = DurationArgument(milliseconds: 10)

  @Option(
    name: .customLong("ack-threshold"),
    help: ArgumentHelp(
      "Vote without waiting for --ack-interval once the number of updates received from other "
        + "members reaches n times the number of indexers; 0 turns early votes off.", valueName: "n"))
  package var threshold = 4

  @Option(
    name: .customLong("write-delay"),
    help: ArgumentHelp(
      "The longest time that a write is delayed under heavy load, when the "
        + "indexers take turns at writing; 0 turns the delay off.",
      valueName: "time"))
  package var writeDelay = DurationArgument(milliseconds: Int64(NodeDriver.Settings().writeDelayMilliseconds))

  package init() {}

  package func validate() throws {
    guard 0...1_000_000 ~= threshold else {
      throw ValidationError("--ack-threshold must be a number from 0 to 1000000")
    }
    // A call fails when it has waited for twice as long.
    guard writeDelay.milliseconds <= 5_000 else { throw ValidationError("--write-delay must be at most 5s") }
  }

  /// The name of an option that has not its default.
  package var changed: String? {
    if interval.milliseconds != 10 { return "--ack-interval" }
    return threshold != 4 ? "--ack-threshold" : changesWriteDelay ? "--write-delay" : nil
  }

  package var changesWriteDelay: Bool { writeDelay.milliseconds != NodeDriver.Settings().writeDelayMilliseconds }

  package var acknowledging: AckTimer.Settings {
    AckTimer.Settings(intervalMilliseconds: UInt64(interval.milliseconds), threshold: UInt64(threshold))
  }

  package func apply(to settings: inout NodeDriver.Settings) {
    (settings.acknowledging, settings.writeDelayMilliseconds) = (acknowledging, UInt64(writeDelay.milliseconds))
  }
}
