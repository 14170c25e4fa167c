import Definitions
import ProtomuxRPC
import RegistryCalls
package import RegistryClient
package import ToolKit
import Transport
import TransportToolKit

extension ConnectionPool.NoLoop: ToolErrorConvertible {
  package var toolError: ToolError { ToolError(.localIO, "\(reason)", hint: OpenFiles.hint) }
}

extension NodeClient.NoAnswer: ToolErrorConvertible {
  package var toolError: ToolError {
    switch self {
    case .unreachable(let reason): ToolError(reason)
    case .silent(let server, let error):
      ToolError(.temporary, "\(NodeClient.place(of: server)) does not answer: \(error.message)")
    }
  }
}

extension NodeClient.Refusal: ToolErrorConvertible {
  /// Whether the refused call needs the permission to write.
  private var writes: Bool {
    var name = method
    _ = CallOptions(takenFrom: &name)
    guard let common = NodeMethod(rawValue: name) else { return RegistryMethod.writes(name) }
    return common == .write || common == .holdVersion
  }

  package var toolError: ToolError {
    let (place, status) = (
      NodeClient.place(of: server), code.flatMap { ExitStatus(rawValue: $0.kind.rawValue) } ?? .integrity
    )
    return switch code {
    case .unknownMethod where method.contains("/"):
      ToolError(
        .incompatible, "\(place) does not support fresh reads",
        hint: "JavaScript nodes lack this feature")
    case .notAuthorized: .notAuthorized(caller, toWrite: writes, at: place, error.cause?.message ?? "")
    case .unknownMethod:
      ToolError(
        .incompatible, "\(place) does not support the method \(method)",
        hint:
          "JavaScript nodes have no model versions; choose a hypertools node, and connect to "
          + "the address at which that node listens for peers")
    case .noDrives:
      ToolError(
        .refused, "\(place) stores no model files, because it runs without --drives",
        hint: "start that node with --drives, or use another node")
    case .tooFewReplicas: ToolError(.refused, reason)
    default: ToolError(code == .otherSchema ? .negative : status, "\(place) refuses \(method): \(reason)")
    }
  }
}
