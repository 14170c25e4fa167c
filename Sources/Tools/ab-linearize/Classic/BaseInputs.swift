import ArgumentParser
import AutobaseClassic
import ByteCoding

/// The inputs of a classic base: their sources, and the lengths at which some of them are frozen.
struct BaseInputs: ParsableArguments {
  @OptionGroup var sources: LogSources

  @Option(
    name: .customLong("freeze"),
    help: ArgumentHelp("Use only the first LENGTH log entries of this input log; repeatable.", valueName: "log:length"))
  var freeze: [PositionArgument] = []

  func applyFreezes(to base: ClassicAutobase, _ logs: OpenLogs) throws {
    for position in freeze {
      let key = try logs.key(position.log)
      guard base.inputs.contains(where: { $0.key == key }) else { throw ClassicError.notAnInput(key) }
      try base.freezeInput(key, at: position.length)
    }
  }
}

extension OpenLogs {
  func clock(_ argument: ClockArgument) throws -> CausalClock {
    CausalClock(LengthClock(try argument.positions.map { (key: try key($0.log), length: $0.length) }))
  }
}
