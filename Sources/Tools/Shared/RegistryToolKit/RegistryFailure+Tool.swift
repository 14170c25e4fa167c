import RegistryCalls
public import RegistryNode
public import ToolKit

extension RegistryFailure: ToolErrorConvertible {
  public var toolError: ToolError {
    let status = FailureCode(code).flatMap { $0 == .storeError ? .localIO : ExitStatus(rawValue: $0.kind.rawValue) }
    return ToolError(
      status ?? .integrity,
      description.prefix(1).lowercased() + description.dropFirst())
  }
}
