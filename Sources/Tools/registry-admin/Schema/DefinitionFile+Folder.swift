public import ArgumentParser
import Definitions
import HyperDB
import Hyperdispatch
import Hyperschema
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

extension Specification {
  func version(of file: DefinitionFile) -> Int? {
    switch file {
    case .schema: schema.version
    case .database: database?.version
    case .dispatch: dispatch?.version
    }
  }

  func text(of file: DefinitionFile) -> String? {
    switch file {
    case .schema: schema.text()
    case .database: database?.text
    case .dispatch: dispatch?.text
    }
  }
}
