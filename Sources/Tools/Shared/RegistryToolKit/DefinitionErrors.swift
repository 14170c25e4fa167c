package import Registry
package import ToolKit

extension DescriptionError: ToolErrorConvertible {
  package var toolError: ToolError {
    ToolError(
      kind == .invalid ? .usage : .incompatible, description,
      hints: hints.map { QuotedCommand.aimingAll(in: $0, at: .here) })
  }
}

extension CannotApply: ToolErrorConvertible {
  package var toolError: ToolError {
    if case .schema = self { return ToolError(.incompatible, description) }
    return ToolError(.temporary, description, hint: "see hdb-program(5)")
  }
}
