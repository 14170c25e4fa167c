public import RegistryNode
public import ToolKit

extension MembersInDoubt: ToolErrorConvertible {
  public var toolError: ToolError {
    ToolError(
      .refused, "\(self)",
      hints: [
        patience,
        "docs/11-javascript.md shows how to make a JavaScript node support the operation",
        "once the members named above support the operation, or are permanently gone, run \(here: remedy)",
      ].compactMap(\.self))
  }
}
