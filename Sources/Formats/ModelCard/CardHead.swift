import CYaml
package import JSON

/// What the YAML at the start of a card says of a model or a data set.
package struct CardHead: Sendable {
  private static let (maximumDepth, maximumCount) = (32, 200_000)

  /// Nil when the card has no head, or a broken one.
  package let data: JSONObject?

  package init(_ card: [UInt8]) { data = Self.parse(CardParts(card).head)?.object }

  /// Without what the client in Python would fail on, and give up its download: it expects forms that the public hub enforces.
  package var dataForClients: JSONObject? {
    guard var data else { return nil }
    for key in ["model-index", "eval_results", "self", "ignore_metadata_errors"] { data[key] = nil }
    if data["tags"] != nil { data["tags"] = .array(words("tags").map { .string($0) }) }
    return data
  }

  package var task: String? { words("pipeline_tag").first }
  package var library: String? { words("library_name").first }

  /// As the public hub spells them.
  package func tags(isOfDataSet: Bool) -> [String] {
    let plain = isOfDataSet ? ["tags"] : ["library_name", "tags", "pipeline_tag", "language"]
    let named =
      isOfDataSet
      ? ["task_categories", "task_ids", "language", "size_categories", "license"]
      : ["datasets", "base_model", "license"]
    var seen: Set<String> = []
    return
      (plain.flatMap(words) + named.flatMap { key in words(key).map { "\(key == "datasets" ? "dataset" : key):\($0)" } })
      .filter { seen.insert($0).inserted }
  }

  /// Authors write one word or a list.
  private func words(_ key: String) -> [String] {
    (data?[key].map { $0.array ?? [$0] } ?? []).prefix(500).compactMap(\.string).filter { 1...200 ~= $0.utf8.count }
  }

  /// An alias counts as null, since a few of them can stand for gigabytes.
  private static func parse(_ text: ArraySlice<UInt8>) -> JSON? {
    var parser = yaml_parser_t()
    guard !text.isEmpty else { return nil }
    return withUnsafeMutablePointer(to: &parser) { parser in
      guard yaml_parser_initialize(parser) == 1 else { return nil }
      defer { yaml_parser_delete(parser) }
      return text.withUnsafeBufferPointer { text in
        yaml_parser_set_input_string(parser, text.baseAddress, text.count)
        var open: [[JSON]] = [[]]
        for _ in 0..<maximumCount where open.count <= maximumDepth {
          var event = yaml_event_t()
          guard yaml_parser_parse(parser, &event) == 1 else { return nil }
          defer { yaml_event_delete(&event) }
          let value: JSON
          switch event.type {
          case YAML_SEQUENCE_START_EVENT, YAML_MAPPING_START_EVENT:
            open.append([])
            continue
          case YAML_SEQUENCE_END_EVENT: value = .array(open.removeLast())
          case YAML_MAPPING_END_EVENT: value = object(open.removeLast())
          case YAML_SCALAR_EVENT:
            let scalar = event.data.scalar
            let word = String(decoding: UnsafeBufferPointer(start: scalar.value, count: scalar.length), as: UTF8.self)
            value = scalar.plain_implicit == 1 ? plain(word) : .string(word)
          case YAML_ALIAS_EVENT: value = .null
          case YAML_DOCUMENT_END_EVENT, YAML_STREAM_END_EVENT: return open[0].first
          default: continue
          }
          open[open.count - 1].append(value)
        }
        return nil
      }
    }
  }

  private static func object(_ items: [JSON]) -> JSON {
    var object = JSONObject()
    for at in stride(from: 1, to: items.count, by: 2) {
      // As text, a key that is a list or a mapping would double its escapes with each level.
      guard items[at - 1].array == nil, items[at - 1].object == nil else { continue }
      object[items[at - 1].string ?? String(decoding: items[at - 1].utf8(), as: UTF8.self)] = items[at]
    }
    return .object(object)
  }

  /// As in YAML 1.2, where the language `no` stays a word.
  private static func plain(_ word: String) -> JSON {
    switch word {
    case "", "~", "null", "Null", "NULL": .null
    case "true", "True", "TRUE": true
    case "false", "False", "FALSE": false
    default:
      word.utf8.count < 40 && word.utf8.allSatisfy("0123456789+-.eE".utf8.contains)
        ? (try? JSON(parsing: word)).flatMap { $0.double == nil ? nil : $0 } ?? .string(word) : .string(word)
    }
  }
}
