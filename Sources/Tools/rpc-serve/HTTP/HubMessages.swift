import HubProtocol
import ModelHub
import RegistryHTTP
import ToolKit

extension Hub {
  /// A hub that explains errors in the words of the tools, and prints its warnings.
  convenience init(directory: String, uploadByteCount: UInt64, upstream: UpstreamSettings?, access: Access) {
    var settings = Settings(directory: directory, uploadByteCount: uploadByteCount)
    settings.upstream = upstream
    settings.warn = { Messages.warning("hub: \($0)") }
    settings.explain = { error in
      let problem = (error as? any ToolErrorConvertible)?.toolError ?? ToolError(.integrity, "\(error)")
      // Not `FailureCode.httpStatus`: the hub's clients take its 409 to mean that a model or a branch exists, and go on.
      let statuses: [ExitStatus: Int] = [.temporary: 503, .usage: 400, .refused: 400, .negative: 400]
      let text = ([problem.message] + problem.hints).joined(separator: "; ")
      return HubError(statuses[problem.status] ?? 500, CommandTarget.ofProcess.hidingStore(in: text))
    }
    self.init(settings, access: access)
  }
}
