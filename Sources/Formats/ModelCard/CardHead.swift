package import JSON

/// What the YAML at the start of a card says of a model or a data set.
package struct CardHead: Sendable {
  /// The keys that give tags. A named tag begins with its key.
  private static let modelKeys = (
    plain: ["library_name", "tags", "pipeline_tag", "language"], named: ["datasets", "base_model", "license"]
  )
  private static let dataSetKeys = (
    plain: ["tags"], named: ["task_categories", "task_ids", "language", "size_categories", "license"]
  )
  private static let tagKeys = modelKeys.plain + modelKeys.named + dataSetKeys.named

  /// Nil when the card has no head, or a broken one.
  package let data: JSONObject?

  package init(_ card: [UInt8]) {
    let head = CardParts(card).head
    var data = YAMLReader.parse(head)?.object
    // Tags stay as they are written, although YAML reads `no` as false and `16:9` as 969.
    lazy var texts = YAMLReader.parse(head, keepsText: true)
    for key in Self.tagKeys {
      guard let value = data?[key], (value.array ?? [value]).contains(where: { $0.string == nil }) else { continue }
      // Outside a list, a value in JSON's own spelling, such as `false` or `2024`, is no tag.
      if texts?[key]?.string?.utf8.elementsEqual(value.utf8()) != true { data?[key] = texts?[key] }
    }
    self.data = data
  }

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
    let (plain, named) = isOfDataSet ? Self.dataSetKeys : Self.modelKeys
    var seen: Set<String> = []
    return
      (plain.flatMap(words) + named.flatMap { key in words(key).map { "\(key == "datasets" ? "dataset" : key):\($0)" } })
      .filter { seen.insert($0).inserted }
  }

  /// Authors write one word or a list.
  private func words(_ key: String) -> [String] {
    (data?[key].map { $0.array ?? [$0] } ?? []).prefix(500).compactMap(\.string).filter { 1...200 ~= $0.utf8.count }
  }
}
