import ArgumentParser
import Hypercore
import Hyperdrive
import JSON
import StoreToolKit
import ToolKit

struct AppendCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "append", abstract: "Append lines or other records to a log, from files or standard input.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var options: OutputOptions
  @OptionGroup var records: RecordOptions

  @Flag(
    name: .customLong("text"),
    help:
      "Read text, and store each line as UTF-8, without a byte order mark or carriage return. --encoding implies it.")
  var text = false

  @OptionGroup var encoding: InputEncoding.Options

  @Flag(name: .customLong("whole"), help: "Append each file as a single block.")
  var whole = false

  @Flag(
    name: .customLong("stream"),
    help: "Read hc-stream(5) records, as JSON lines or binary frames, and append the blocks that they contain.")
  var stream = false

  @Option(
    name: .customLong("from"),
    help: ArgumentHelp(
      "With --stream: append only the blocks that come from this log or view.", valueName: "key or view"))
  var from: String?

  @Option(name: .customLong("limit"), help: ArgumentHelp("The maximum size of a record.", valueName: "size"))
  var limit = SizeArgument(bytes: Hypercore.maximumBlockSize)

  @Option(
    name: .customLong("batch"), help: ArgumentHelp("Append at most this many records in each commit.", valueName: "n"))
  var batch = 1000

  @Option(
    name: .customLong("skip"),
    help: ArgumentHelp(
      "Skip the first n records of the input, for example to resume an interrupted run.", valueName: "n"))
  var skip: UInt64 = 0

  @Flag(name: .customLong("acks"), help: "Print the log's length after each commit.")
  var acks = false

  @Argument(help: "The log: its name or key.")
  var log: LogReference

  @Argument(help: "The files to read (default, or -: standard input).", completion: .file())
  var file: [String] = []

  func validate() throws {
    if encoding.given != nil, records.null || records.lengthPrefixed || whole || stream {
      throw ValidationError("--encoding cannot be combined with --null, --length-prefixed, --whole or --stream")
    }
    if [records.null, records.lengthPrefixed, text, whole, stream].count(where: { $0 }) > 1 {
      throw ValidationError("only one of --null, --length-prefixed, --text, --whole and --stream can be given")
    }
    if from != nil, !stream { throw ValidationError("--from needs --stream") }
    if batch < 1 { throw ValidationError("--batch must be at least 1") }
    if !(0...Hypercore.maximumBlockSize ~= limit.bytes) {
      throw ValidationError("--limit must be at most \(SizeArgument(bytes: Hypercore.maximumBlockSize))")
    }
  }

  private var framing: RecordFraming {
    if whole { return .whole }
    if text || encoding.given != nil { return .textLines }
    if records.null { return .nul }
    return records.lengthPrefixed ? .lengthPrefixed : .lines
  }

  func run() throws {
    let store = try location.open()
    let target = try log.findToChange(in: store, at: location)
    if try unlessAbsent({ try Drive.isDrive(target, in: store) }) == true {
      throw ToolError(
        .refused,
        "the log \(log.text) holds a drive's list of files, and appending other data would make that list unreadable",
        hint: "\(here: "hc-drive put DRIVE PATH FILE") adds a file to a drive")
    }
    try log.rememberNamespace(in: store)
    let output = Output.standard()
    var count: UInt64 = 0
    do {
      try append(to: target, output, &count)
    } catch let error as any ToolErrorConvertible {
      throw count == 0 ? error : partlyDone(error, count)
    }
    guard options.json, !acks else { return }
    try output.line([
      "key": .string(options.text(target.key)), "appended": .integer(Int64(count)),
      "length": .integer(Int64(target.length)), "byteLength": .integer(Int64(target.byteLength)),
    ])
  }

  /// - Parameter count: raised with every commit by the number of appended records.
  private func append(to target: Hypercore, _ output: Output, _ count: inout UInt64) throws {
    var progress = Progress("appended")
    var skipped: UInt64 = 0
    for path in file.isEmpty ? ["-"] : file {
      let input: any BlockInput =
        stream
        ? try StreamBlocks(path: path, wanted: from, limit: limit.bytes)
        : try RecordBlocks(path: path, framing: framing, encoding: encoding.chosen, limit: limit.bytes)
      while true {
        var blocks = try input.nextBatch(maximum: batch, bytes: 4 << 20)
        if blocks.isEmpty { break }
        let known = min(UInt64(blocks.count), skip - skipped)
        skipped += known
        blocks.removeFirst(Int(known))
        if blocks.isEmpty { continue }
        let length = try target.append(blocks)
        count += UInt64(blocks.count)
        progress.advance(by: UInt64(blocks.count))
        if acks {
          try output.line(options.json ? "{\"length\":\(length)}" : "\(length)")
          try output.flush()
        }
      }
    }
    guard skipped < skip else { return }
    throw ToolError(.usage, "cannot skip \(counted(skip, "record")), because the input has only \(skipped)")
  }

  private func partlyDone(_ error: any ToolErrorConvertible, _ count: UInt64) -> PartlyDone {
    let passed = skip > 0 ? ", after skipping \(skip)" : ""
    // A stream with a gap or a truncation would be refused again.
    let isRepeatable = !stream || ![.usage, .refused].contains(error.toolError.status)
    return PartlyDone(
      error, done: "only \(counted(count, "record was", "records were")) appended to the log \(log.text)\(passed)",
      next: isRepeatable ? "to append the rest, give the same input again with --skip \(skip + count)" : nil)
  }
}

protocol BlockInput: AnyObject {
  /// Returns the blocks that are available, at least one unless the input has ended. Never waits for more once it has
  /// one.
  func nextBatch(maximum: Int, bytes: Int) throws(ToolError) -> [[UInt8]]
}

private final class RecordBlocks: BlockInput {
  private var records: LineRecords

  init(path: String, framing: RecordFraming, encoding: InputEncoding, limit: Int) throws(ToolError) {
    records = try LineRecords(path: path, framing: framing, encoding: encoding, limit: limit)
  }

  func nextBatch(maximum: Int, bytes: Int) throws(ToolError) -> [[UInt8]] {
    try records.nextBatch(maximum: maximum, bytes: bytes)
  }
}
