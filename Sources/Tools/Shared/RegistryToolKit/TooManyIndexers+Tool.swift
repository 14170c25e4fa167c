package import RegistryNode
package import ToolKit

extension TooManyIndexers: ToolErrorConvertible {
  package var toolError: ToolError { ToolError(.refused, description, hint: remedy) }
}
