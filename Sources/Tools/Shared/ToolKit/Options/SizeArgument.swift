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

  /// Parses a limit for the space of files. Whoever writes 200 means gigabytes.
  @Sendable package static func space(_ text: String) throws -> SizeArgument {
    guard let size = SizeArgument(argument: text) else { throw ValidationError("give a size such as 200G") }
    guard 1..<1000 ~= size.bytes, text.last != "B" else { return size }
    throw ValidationError("the size has no unit: write \(text)G for gigabytes, or \(text)B for bytes")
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
