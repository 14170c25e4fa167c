public import ArgumentParser

/// How records of `hc-stream(5)` are written. Readers accept both forms, even mixed.
public enum StreamFraming: Sendable, Hashable {
  case lines
  /// Length-prefixed binary frames: smaller and several times faster.
  case frames
}

/// The option that selects the form of `hc-stream(5)` records: `--frames`.
public struct StreamOptions: ParsableArguments {
  @Flag(name: .customLong("frames"), help: "Write records as binary frames, see hc-stream(5).")
  public var frames = false

  public init() {}

  public var framing: StreamFraming { frames ? .frames : .lines }
}
