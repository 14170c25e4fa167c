import AutobaseClassic
import Glibc
import HypercoreCrypto
import JSON
import ToolKit

/// The file in which `read` stores its progress: a JSON object whose member `clock` holds the length read of each
/// input, or 0.
struct Checkpoint {
  private let path: String
  private var written: ReadCheckpoint?

  init(path: String) { self.path = path }

  /// The checkpoint of the last run; nil when there is none.
  func load() throws -> ReadCheckpoint? {
    guard access(path, F_OK) == 0 else { return nil }
    try OutputGuard.check(path)
    var reader = try RecordReader(path: path, framing: .text, limit: 1 << 26, isReplaceable: true)
    guard let bytes = try reader.next(), let object = try? JSON(parsing: bytes), let entries = object["clock"]?.array
    else { throw damaged }
    return ReadCheckpoint(
      try entries.map { entry in
        guard let key = entry["core"]?.string.flatMap({ try? KeyIdentifier.decode($0) }),
          let length = entry["length"]?.unsigned
        else { throw damaged }
        return (key: key, length: length)
      })
  }

  /// Replaces the file and syncs it to disk.
  mutating func save(_ checkpoint: ReadCheckpoint) throws {
    guard checkpoint != written else { return }
    let file = try AtomicFile(path)
    try file.output.line(["type": "checkpoint", "clock": ClockText.json(checkpoint.entries)])
    try file.commit()
    written = checkpoint
  }

  private var damaged: ToolError {
    ToolError(
      .usage, "the --checkpoint file \(path) is damaged, or was not written by `ab-linearize read`",
      hint: "remove the file to start over")
  }
}
