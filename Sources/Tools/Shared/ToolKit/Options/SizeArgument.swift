public import ArgumentParser

/// A number of bytes on the command line: `4096`, `64K`, `15M`, `2G`, `1T` (powers of 1024, `KiB` means the same);
/// `kB`, `MB`, `GB`, `TB` are powers of 1000.
public struct SizeArgument: ExpressibleByArgument, Hashable, Sendable {
  public let bytes: Int

  public init(bytes: Int) { self.bytes = bytes }

  /// Parses a size; nil when the text is not a size or does not fit into `Int`.
  public init?(argument: String) {
    let unit = argument.drop { $0.isASCII && $0.isNumber }
    guard let number = Int(argument.dropLast(unit.count)) else { return nil }
    let factor: Int
    switch unit {
    case "", "B": factor = 1
    case "K", "k", "KiB": factor = 1 << 10
    case "M", "MiB": factor = 1 << 20
    case "G", "GiB": factor = 1 << 30
    case "T", "TiB": factor = 1 << 40
    case "kB", "KB": factor = 1000
    case "MB": factor = 1_000_000
    case "GB": factor = 1_000_000_000
    case "TB": factor = 1_000_000_000_000
    default: return nil
    }
    let (value, overflow) = number.multipliedReportingOverflow(by: factor)
    guard !overflow else { return nil }
    bytes = value
  }

  public var defaultValueDescription: String { description }

  /// The warning for an option that limits the space for files, if its number seems to lack a unit; otherwise nil.
  package func doubt(asSpaceOf option: String) -> String? {
    guard 1..<1000 ~= bytes else { return nil }
    return "\(option) \(bytes) has no unit, so it means bytes: write \(bytes)G for gigabytes"
  }
}

extension SizeArgument: CustomStringConvertible {
  public var description: String {
    for (factor, unit) in [(1 << 40, "T"), (1 << 30, "G"), (1 << 20, "M"), (1 << 10, "K")]
    where bytes >= factor && bytes % factor == 0 {
      return "\(bytes / factor)\(unit)"
    }
    return "\(bytes)"
  }
}
