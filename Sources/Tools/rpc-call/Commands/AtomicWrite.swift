import JSON
import RegistryCalls
import ToolKit

/// The requests of a batch as one `write`.
struct AtomicWrite {
  private var changes: [NamedChange] = []
  private var asksForRecords = false
  /// The line that changes each record.
  private var lines: [[UInt8]: Int] = [:]
  /// The size of the request: each change adds a comma, and the first one needs none.
  private var byteCount = "{\"changes\":[]}".utf8.count - 1

  /// Returns why a request cannot be a part of the write; nil when it has become one.
  mutating func add(_ request: CallRequest) throws(ToolError) -> InputProblem? {
    let line = Int(request.line)
    if request.asksForRecords { asksForRecords = true }
    for var change in request.changes {
      if let earlier = lines.updateValue(line, forKey: change.target) {
        return InputProblem(
          line: line,
          cause: "line \(earlier) changes the same record, and an atomic write can change each record only once")
      }
      byteCount += change.json.utf8().count + 1
      guard byteCount <= RegistryMethod.maximumWriteSize else {
        throw ToolError(
          .usage,
          "\(InputProblem(line: line, cause: "at this line, the atomic write exceeds its limit of 1 MiB")); "
            + "nothing was sent",
          hint: "split the input, or leave out --atomic")
      }
      change.line = line
      changes.append(change)
    }
    return nil
  }

  static func run(_ input: RequestInput, _ lookup: MethodLookup, options: OutputOptions) throws -> ExitStatus {
    input.restart(lookup)
    input.settle()
    var write = AtomicWrite()
    try BatchCheck.require(input, hint: "--check lists all invalid requests") { try write.add($0) }
    input.tellAccount()
    let load = Load(lookup)
    var report = BatchReport(lookup, options: options, load: load, changesInCall: write.changes.count)
    guard let first = write.changes.first else { return report.finish() }
    let json = WriteForm(returns: lookup.form.returns || write.asksForRecords).request(write.changes)
    var request = CallRequest(body: json.utf8(), changes: write.changes, line: UInt64(first.line ?? 0))
    request.label["changes"] = .integer(Int64(write.changes.count))
    request.isRepeatable = write.changes.allSatisfy(\.isRepeatable)
    request.asksForRecords = write.asksForRecords
    let runner = try lookup.runner()
    runner.post([request])
    do { try runner.run(lookup.coding.kind, load: load, take: { try report.add($0) }) } catch let error as ToolError {
      throw report.completing(error)
    }
    return report.finish()
  }
}
