public import ArgumentParser
public import ByteCoding
public import HypercoreCrypto

/// A key on the command line: z-base-32, hex, or a `hyper://` or `pear://` URL.
public struct KeyArgument: ExpressibleByArgument, Hashable, Sendable {
  public let key: Fixed32

  /// Parses a key; nil when the text has none of these forms.
  public init?(argument: String) {
    guard let key = try? KeyIdentifier.decode(argument) else { return nil }
    self.key = key
  }

  public var defaultValueDescription: String { KeyIdentifier.encode(key) }
}

extension KeyIdentifierError: ToolErrorConvertible {
  public var toolError: ToolError {
    ToolError(
      .usage, "not a key: \(self)",
      hint: "a key is 52 characters of z-base-32, 64 hex digits, or a hyper:// or pear:// URL")
  }
}
