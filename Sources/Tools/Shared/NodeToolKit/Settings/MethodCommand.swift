import ArgumentParser

/// The argument `METHOD=COMMAND`.
package struct MethodCommand: ExpressibleByArgument, Hashable {
  package let method: String
  package let command: String

  package init?(argument: String) {
    guard let sign = argument.firstIndex(of: "=") else { return nil }
    method = String(argument[..<sign])
    command = String(argument[argument.index(after: sign)...])
    if method.isEmpty || command.isEmpty { return nil }
  }
}
