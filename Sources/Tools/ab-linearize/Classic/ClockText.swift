import AutobaseClassic
import ByteCoding
import HypercoreCrypto
import JSON

enum ClockText {
  static func json(_ clock: LengthClock, _ text: (Fixed32) -> String = { KeyIdentifier.encode($0) }) -> JSON {
    json(clock.entries, text)
  }

  static func json(
    _ entries: [(key: Fixed32, length: UInt64)], _ text: (Fixed32) -> String = { KeyIdentifier.encode($0) }
  ) -> JSON {
    .array(
      entries.map { ["core": .string(text($0.key)), "length": .integer(Int64(clamping: $0.length))] })
  }

  /// The form of the command line.
  static func line(_ clock: LengthClock, _ text: (Fixed32) -> String) -> String {
    clock.entries.map { "\(text($0.key)):\($0.length)" }.joined(separator: ",")
  }
}
