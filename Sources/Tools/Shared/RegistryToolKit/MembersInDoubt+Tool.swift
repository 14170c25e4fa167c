public import RegistryNode
public import ToolKit

extension MembersInDoubt: ToolErrorConvertible {
  public var toolError: ToolError {
    ToolError(
      .refused, "\(self)",
      hints: [
        patience,
        "docs/11-javascript.md shows what a JavaScript node needs to know it",
        "once those members support the operation, or are gone for good, run \(here: remedy)",
      ].compactMap(\.self))
  }
}
