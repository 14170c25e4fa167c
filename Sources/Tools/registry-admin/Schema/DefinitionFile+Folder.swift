public import ArgumentParser
public import ToolKit

extension DefinitionFile: ExpressibleByArgument {
  /// The folder in which the JavaScript builders put the file.
  var folder: String {
    switch self {
    case .schema: "hyperschema"
    case .database: "hyperdb"
    case .dispatch: "hyperdispatch"
    }
  }
}
