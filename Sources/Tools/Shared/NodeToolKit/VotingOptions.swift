import ArgumentParser
package import Autobase
package import RegistryNode
package import ToolKit

/// When an indexer appends to its log.
package struct VotingOptions: ParsableArguments {
  @Option(
    name: .customLong("ack-interval"),
    help: ArgumentHelp(
      "About how long an indexer waits before it votes on the writes of other members; 0 for never.",
      valueName: "time"))
  package var interval = DurationArgument(milliseconds: 10)

  @Option(
    name: .customLong("ack-threshold"),
    help: ArgumentHelp(
      "Vote before --ack-interval has passed if other members have sent at least "
        + "this many updates per indexer; 0 turns early votes off.", valueName: "n"))
  package var threshold = 4

  @Option(
    name: .customLong("write-delay"),
    help: ArgumentHelp(
      "Indexers take turns at writing under heavy load. This is the longest time that "
        + "a write waits for this node's turn; 0 disables the turns.",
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
