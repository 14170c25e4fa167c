public import RegistryNode
public import ToolKit

extension MembersInDoubt: ToolErrorConvertible {
  public var toolError: ToolError {
    ToolError(
      .refused, "\(self)",
      hints: [
        patience,
        "docs/11-javascript.md shows how to make a JavaScript node support the operation",
        "once those members support the operation, or are gone for good, run \(here: remedy)",
      ].compactMap(\.self))
  }
}
