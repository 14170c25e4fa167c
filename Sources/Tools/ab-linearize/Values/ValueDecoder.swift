import ByteCoding
import Registry
import ToolKit

/// Shows values as operations: by the files of `--spec`, or else by the schema of a database, if the logs are those of one.
final class ValueDecoder {
  private let logs: OpenLogs
  private var described: DescribedValues?
  private var verdict: DatabaseEvidence.Verdict
  private var hasToldOfBytes = false

  init(_ logs: OpenLogs, _ described: DescribedValues?) throws {
    (self.logs, self.described) = (logs, described)
    verdict = described == nil ? try logs.verdict() : .foreign
  }

  /// Looks again at logs that have grown.
  func renew() throws { if described == nil { verdict = try logs.verdict() } }

  /// The database whose operations the values are; nil for any other base.
  func definition(_ names: OperationNames) -> Definition? {
    described == nil && (verdict == .certain || verdict == .likely || names.definition?.isBuiltIn == false)
      ? names.definition : nil
  }

  /// Nil for a value that stays bytes. The first of these gets a message.
  func operation(_ value: [UInt8]?, _ names: OperationNames) throws -> ShownOperation? {
    guard let value else { return nil }
    if described != nil {
      let operation = try described?.operation(value, in: logs)
      if operation == nil {
        once { Messages.warning("some values do not match the schema given with --spec, and are shown as bytes") }
      }
      return operation
    }
    if let definition = definition(names) {
      if verdict == .certain || !definition.isBuiltIn || DatabaseEvidence.operation(exactly: value) != nil {
        return names(value)
      }
    }
    if !Terminal.isText(value) {
      once {
        Messages.note(
          "values are shown as bytes, because their schema is unknown; pass --spec "
            + "DIR with the application's schema files to decode them")
      }
    }
    return nil
  }

  /// Describes a value that is no operation: as text if it is text, and otherwise by its size.
  static func description(ofUndecoded value: [UInt8], inDatabase: Bool) -> String {
    if Terminal.isText(value), !value.isEmpty { return SafeText.line(String(decoding: value, as: UTF8.self)) }
    let size = counted(value.count, "byte")
    var reader = Reader(value.span.bytes)
    // A value that does not begin with a number has no id to show.
    guard inDatabase, let id = try? reader.uint() else { return size }
    return "unknown operation with the id \(id), \(size)"
  }

  private func once(_ tell: () -> Void) {
    if !hasToldOfBytes { tell() }
    hasToldOfBytes = true
  }
}
