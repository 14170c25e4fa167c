import ArgumentParser
import RecordStream

/// The output form of nodes and views: `--text`, `--json`, `--frames`, `--hex`.
struct RecordOutputOptions: ParsableArguments {
  @Flag(name: .customLong("text"), help: "Print readable text instead of JSON records.")
  var text = false

  @Flag(name: .customLong("json"), help: "Print JSON records in the format hc-stream(5); this is the default.")
  var json = false

  @OptionGroup var stream: StreamOptions

  @Flag(name: .customLong("hex"), help: "With --text: write keys in hex instead of z-base-32.")
  var hex = false

  func validate() throws {
    if [text, json, stream.frames].count(where: { $0 }) > 1 {
      throw ValidationError("only one of --text, --json and --frames can be given")
    }
  }
}
