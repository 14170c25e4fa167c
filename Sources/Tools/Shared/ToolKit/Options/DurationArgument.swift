public import ArgumentParser

/// A duration on the command line: `250ms`, `5s`, `1.5m`, `2h`, `1d`. A number without a unit is in seconds.
public struct DurationArgument: ExpressibleByArgument, Hashable, Sendable {
  public let milliseconds: Int64

  public init(milliseconds: Int64) { self.milliseconds = milliseconds }

  /// Parses a duration; nil when the text is not a duration or is over 100 years.
  public init?(argument: String) {
    let unit = argument.drop { $0.isASCII && $0.isNumber || $0 == "." }
    let factor: Double
    switch unit {
    case "ms": factor = 1
    case "", "s": factor = 1000
    case "m", "min": factor = 60_000
    case "h": factor = 3_600_000
    case "d": factor = 86_400_000
    default: return nil
    }
    guard let number = Double(argument.dropLast(unit.count)), number.isFinite, number >= 0 else { return nil }
    let value = (number * factor).rounded()
    guard value <= 100 * 366 * 86_400_000 else { return nil }
    milliseconds = Int64(value)
  }

  public var defaultValueDescription: String { description }
}

extension DurationArgument: CustomStringConvertible {
  public var description: String { milliseconds % 1000 == 0 ? "\(milliseconds / 1000)s" : "\(milliseconds)ms" }
}
