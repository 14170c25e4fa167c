package import JSON

/// What the YAML at the start of a card says of a model or a data set.
package struct CardHead: Sendable {
  /// Nil when the card has no head, or a broken one.
  package let data: JSONObject?

  package init(_ card: [UInt8]) {
    var data = YAMLReader.parse(CardParts(card).head)?.object
    // YAML reads `no` as false, but as a language it is Norwegian.
    func code(_ value: JSON) -> JSON { value == false ? "no" : value }
    if let language = data?["language"] {
      data?["language"] = language.array.map { .array($0.map(code)) } ?? code(language)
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
}
