import ArgumentParser
import RecordStream

struct StreamCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "stream", abstract: "Validate hc-stream(5) records, and print them as JSON lines or binary frames.")

  @OptionGroup var stream: StreamOptions

  @Argument(help: "The files to read (default, or -: standard input).", completion: .file())
  var file: [String] = []

  func run() throws {
    let writer = try StreamWriter(stream)
    for path in file.isEmpty ? ["-"] : file {
      var reader = try StreamReader(path: path)
      while true {
        if !reader.isReady { try writer.flush() }
        guard let record = try reader.next() else { break }
        try writer.write(record)
      }
    }
    try writer.flush()
  }
}
