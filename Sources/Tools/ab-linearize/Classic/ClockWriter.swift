import AutobaseClassic
import ByteCoding
import HypercoreCrypto
import JSON

/// Converts the clocks of many records, and caches the text of each key.
final class ClockWriter {
  private var texts: [Fixed32: JSON] = [:]

  func json(_ clock: CausalClock) -> JSON {
    .array(
      clock.entries.map { entry in
        .object(JSONObject([("core", key(entry.key)), ("length", .integer(Int64(clamping: entry.seq + 1)))]))
      })
  }

  func key(_ key: Fixed32) -> JSON {
    if let text = texts[key] { return text }
    let text = JSON.string(KeyIdentifier.encode(key))
    texts[key] = text
    return text
  }
}
