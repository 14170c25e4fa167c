public import Logging
import ToolKit

struct MessageLog: LogHandler {
  var metadata: Logger.Metadata = [:]
  var logLevel = Logger.Level.notice

  subscript(metadataKey key: String) -> Logger.Metadata.Value? {
    get { metadata[key] }
    set { metadata[key] = newValue }
  }

  func log(event: LogEvent) {
    var details = event.metadata ?? [:]
    let hint = details.removeValue(forKey: "hint")
    let text = details.sorted { $0.key < $1.key }.reduce(event.message.description) { "\($0) \($1.key)=\($1.value)" }
    Messages.warning(text)
    if let hint { Messages.hint("\(hint)") }
  }
}

extension Logger {
  public static var messages: Logger { Logger(label: "transport") { _ in MessageLog() } }
}
