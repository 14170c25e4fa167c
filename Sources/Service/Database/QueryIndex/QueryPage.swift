package import CompactEncoding
package import Database
package import JSON

/// One reply to a query, from the index or from the bee. It keeps the form of its source, so nothing is converted twice.
package struct QueryPage {
  package enum Content {
    case records([Value], RecordCollection)
    /// The JSON of records, separated by commas.
    case printed([UInt8])
    case count(Int)
    /// The fields of the reply, without `next`.
    case fields(JSONObject)
  }

  package let content: Content
  /// The cursor to give as `after`; nil on the last page.
  package var next: JSON?

  package init(_ content: Content, next: JSON?) { (self.content, self.next) = (content, next) }

  /// Wraps the answer of a ``ListScan``.
  package init(_ answer: JSON) {
    var fields = answer.object ?? JSONObject()
    next = fields["next"].take()
    content = .fields(fields)
  }

  /// The reply as JSON text.
  ///
  /// - Parameter name: the name of the field that holds the records.
  package func bytes(naming name: String = "records") throws -> [UInt8] {
    var object = JSONObject()
    switch content {
    case .records(let records, let collection): object[name] = .array(try records.map { try collection.json($0) })
    case .count(let count): object["count"] = .integer(Int64(count))
    case .fields(let fields): for (key, value) in fields { object[key == "records" ? name : key] = value }
    case .printed(let records):
      var body: [UInt8] = []
      body.reserveCapacity(records.count + 256)
      body += "{\"\(name)\":[".utf8
      body += records
      body += (next == nil ? "]" : "],\"next\":").utf8
      next?.write(to: &body)
      body += "}".utf8
      return body
    }
    object["next"] = next
    return JSON.object(object).utf8()
  }
}
