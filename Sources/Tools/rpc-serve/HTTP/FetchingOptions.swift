import ArgumentParser
import ModelHub
import ModelToolKit
import ToolKit

/// What the hub fetches from an upstream for its clients.
struct FetchingOptions: ParsableArguments {
  @OptionGroup var upstream: UpstreamOptions

  @Option(
    name: .customLong("upstream-allow"),
    help: ArgumentHelp(
      "The models that may be fetched from the upstream hub, such as 'google/*'; repeatable.", valueName: "pattern"))
  var patterns: [String] = []

  @Option(
    name: .customLong("upstream-refresh"),
    help: ArgumentHelp(
      "How long to wait before checking the upstream hub again for changes "
        + "to a branch: a duration, or never (default: 10m).",
      valueName: "time")
  )
  var refresh: String?

  @Option(
    name: .customLong("upstream-keep"),
    help: ArgumentHelp("The disk space for files from the upstream hub (default: 500G).", valueName: "size"),
    transform: SizeArgument.space)
  var size: SizeArgument?

  /// Each of up to 240 requests to an upstream has a file, and sockets in libcurl.
  var descriptorCount: Int { upstream.address == nil ? 0 : 1_500 }

  func validate() throws {
    for (name, isGiven) in [
      ("--upstream-allow", !patterns.isEmpty), ("--upstream-refresh", refresh != nil), ("--upstream-keep", size != nil),
    ]
    where isGiven && upstream.address == nil { throw ValidationError("\(name) needs --upstream") }
    if upstream.address != nil, patterns.isEmpty {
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
    if let refresh, refresh != "never", DurationArgument(argument: refresh) == nil {
      throw ValidationError("--upstream-refresh must be a duration such as 10m, or never")
    }
  }

  /// Nil without `--upstream`.
  func settings(hasHub: Bool) throws -> UpstreamSettings? {
    guard hasHub || upstream.address == nil else {
      throw ValidationError("--upstream needs --drives, and --http or --https")
    }
    return try upstream.open().map {
      UpstreamSettings(
        $0, patterns: patterns,
        refreshMilliseconds: DurationArgument(argument: refresh ?? "10m").map { UInt64($0.milliseconds) },
        byteCount: size.map { UInt64($0.bytes) } ?? 500 << 30)
    }
  }
}
