import ByteCoding
import JSON
import RegistryCalls
import Tables

/// Finds the fields that a batch of puts empties, since its header lacks them or its JSON never names them.
///
/// Only the stored records tell whether anything is lost, so it reads a sample of them.
struct LackingFields {
  private let collection: RecordCollection?
  private var fields: [RequestField] = []
  private var isTable = false
  /// The keys of every so many requests.
  private var keys: [JSON] = []
  private var step = 1
  private var count = 0

  init(_ coding: any MethodCoding) {
    collection = coding.replacedCollection
    guard let collection else { return }
    fields = coding.requestFields?.filter { !$0.isRequired && collection.fills[$0.name] == nil } ?? []
  }

  /// - Parameter header: the fields that have a column; nil for JSON.
  mutating func add(_ json: JSON, header: [RequestField]?) {
    guard let collection, !fields.isEmpty else { return }
    if let header {
      if !isTable { fields.removeAll { field in header.contains { $0.name.isExactly(field.name) } } }
      isTable = true
    } else if collection.isEntries {
      // Programs that send entries need no further round trip, and may call servers that only take puts.
      fields = []
    } else {
      fields.removeAll { json[$0.name] != .none }
    }
    // A row whose key is generated replaces nothing.
    guard case let key = collection.keyMembers(of: json), key.count == collection.key.count else { return }
    if count.isMultiple(of: step) { keys.append(.object(key)) }
    count += 1
    guard keys.count == CallRunner.maximumCallCount else { return }
    (keys, step) = (stride(from: 0, to: keys.count, by: 2).map { keys[$0] }, 2 * step)
  }

  /// What to say if something is lost. Call it before the puts are sent.
  ///
  /// - Parameter isWhole: whether all requests were added.
  func warning(_ runner: () throws -> CallRunner, isWhole: Bool) throws -> String? {
    guard let collection, !fields.isEmpty, !keys.isEmpty else { return nil }
    let runner = try runner()
    var records = try records(of: collection, runner)
    // The other rows of a table lack the same, and may be about any record. A short one from a pipe has mostly ended,
    // even if its end has not been read yet.
    if isTable, !isWhole && count >= 32 || step > 1 {
      let kind = CallKind(method: "list-\(collection.name)", effect: .reads)
      let page = try runner.call(kind, CallRequest(body: Array("{}".utf8)), isQuestion: true)
      records += (try? JSON(parsingExactly: page.result.get()))?["records"]?.array ?? []
    }
    let names = fields.filter { field in
      records.contains { $0[field.name].map { !$0.isNull && $0.text() != field.standIn } == true }
    }.map(\.name)
    guard !names.isEmpty else { return nil }
    let (more, them) = (names.count > 10 ? " and \(names.count - 10) more" : "", names.count > 1 ? "them" : "it")
    return
      "the input has no value for \(names.prefix(10).joined(separator: ", "))\(more), so a put erases \(them) "
      + "from an existing record; to keep \(them), use the method patch-\(collection.name)"
  }

  private func records(of collection: RecordCollection, _ runner: CallRunner) throws -> [JSON] {
    let kind = CallKind(method: "get-\(collection.name)", effect: .reads)
    let binary = try collection.isEntries ? BinaryCoding(kind.method, schema: nil, request: nil, reply: nil) : nil
    runner.post(keys.map { (try? binary?.request($0, isStrict: false)) ?? CallRequest(body: $0.utf8()) })
    var replies: [[UInt8]] = []
    try runner.run(kind, isQuestion: true, take: { replies += $0.compactMap { try? $0.result.get() } })
    return replies.compactMap { try? binary?.answer($0) { _ in "" } ?? JSON(parsingExactly: $0) }
  }
}
