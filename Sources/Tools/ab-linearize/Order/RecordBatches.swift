import RecordStream
import ToolKit

/// Reads many records of a stream at once, so that passing them to another thread costs little.
final class RecordBatches {
  private static let size = 1024

  private var stream: StreamReader
  /// The error after the last returned records.
  private var failure: ToolError?

  init(_ stream: consuming StreamReader) { self.stream = stream }

  func next() throws(ToolError) -> [StreamRecord]? {
    if let failure { throw failure }
    var records: [StreamRecord] = []
    records.reserveCapacity(Self.size)
    do throws(ToolError) {
      while records.count < Self.size, let record = try stream.next() { records.append(record) }
    } catch {
      guard !records.isEmpty else { throw error }
      failure = error
    }
    return records.isEmpty ? nil : records
  }
}
