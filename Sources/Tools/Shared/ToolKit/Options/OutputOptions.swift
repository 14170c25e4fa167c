public import ArgumentParser
public import ByteCoding
import HypercoreCrypto

/// How results are printed: `--json`, `--hex`.
public struct OutputOptions: ParsableArguments {
  /// Whether results are records of `hc-stream(5)` or JSON objects, one a line.
  @Flag(name: .customLong("json"), help: "Print stable JSON, one object per line.")
  public var json = false

  @Flag(name: .customLong("hex"), help: "Print keys in hex instead of z-base-32.")
  public var hex = false

  public init() {}

  public func text(_ key: Fixed32) -> String { hex ? key.description : KeyIdentifier.encode(key) }
}
