import ArgumentParser
import ToolKit

/// What the hub fetches from an upstream hub for its clients.
package struct MirrorSettings {
  package var address: String?
  package var tokenFile: String?
  package var neighbours: [String] = []
  package var patterns: [String] = []
  var refresh: String?
  var size: SizeArgument?

  /// Nil for never.
  package var refreshMilliseconds: UInt64? {
    DurationArgument(argument: refresh ?? "10m").map { UInt64($0.milliseconds) }
  }

  package var byteCount: UInt64 { size.map { UInt64($0.bytes) } ?? 500 << 30 }

  func validate(hasHub: Bool) throws {
    guard address != nil else { return }
    if patterns.isEmpty {
      throw ValidationError(
        "--upstream requires --upstream-allow, which says which models may be "
          + "fetched: give 'OWNER/*', or '*' for all models")
    }
    if let odd = patterns.first(where: {
      $0.isEmpty || $0.hasSuffix("/") || $0.contains { $0.isWhitespace || ",@:".contains($0) }
    }) {
      throw ValidationError(
        "--upstream-allow '\(odd)' cannot match any model name: write OWNER/NAME "
          + "or 'OWNER/*', and repeat the option for more patterns")
    }
    if refresh != "never", refreshMilliseconds == nil {
      throw ValidationError("--upstream-refresh must be a duration such as 10m, or never")
    }
    if !hasHub { throw ValidationError("--upstream needs --drives, and --http or --https") }
  }
}
