import CYaml
import JSON

/// Reads YAML as `yaml.safe_load` does in the Python client: version 1.1, with aliases and merge keys.
struct YAMLReader {
  private static let (maximumDepth, maximumCount) = (32, 200_000)

  private struct Node {
    var value = JSON.null
    /// Roughly its bytes as JSON, with aliases expanded.
    var size = 4
    var depth = 0
    var isMergeKey = false
  }

  private var open: [(anchor: String?, items: [Node])] = [(nil, [])]
  private var anchors: [String: Node] = [:]
  /// The size that further aliases and merges may copy. Beyond it they count as null: a few can stand for gigabytes.
  private var budget: Int
  private let keepsText: Bool

  /// The first document; nil if it is broken or too large.
  ///
  /// - Parameter keepsText: whether numbers and Booleans stay as they are written.
  static func parse(_ text: ArraySlice<UInt8>, keepsText: Bool = false) -> JSON? {
    let reader = Self(budget: min(64 * text.count, 2 << 20), keepsText: keepsText)
    return text.isEmpty ? nil : reader.read(text) ?? joiningSurrogates(text).flatMap(reader.read)
  }

  private func read(_ text: ArraySlice<UInt8>) -> JSON? {
    var (parser, reader) = (yaml_parser_t(), self)
    return withUnsafeMutablePointer(to: &parser) { parser in
      guard yaml_parser_initialize(parser) == 1 else { return nil }
      defer { yaml_parser_delete(parser) }
      return text.withUnsafeBufferPointer { text in
        yaml_parser_set_input_string(parser, text.baseAddress, text.count)
        for _ in 0..<Self.maximumCount {
          var event = yaml_event_t()
          guard reader.open.count <= Self.maximumDepth, yaml_parser_parse(parser, &event) == 1 else { return nil }
          defer { yaml_event_delete(&event) }
          if event.type == YAML_DOCUMENT_END_EVENT || event.type == YAML_STREAM_END_EVENT {
            return reader.open[0].items.first?.value
          }
          reader.take(event)
        }
        return nil
      }
    }
  }

  private mutating func take(_ event: yaml_event_t) {
    func text(_ start: UnsafeMutablePointer<UInt8>?) -> String? { start.map { String(cString: $0) } }
    var (node, anchor) = (Node(), String?.none)
    switch event.type {
    case YAML_SEQUENCE_START_EVENT: return open.append((text(event.data.sequence_start.anchor), []))
    case YAML_MAPPING_START_EVENT: return open.append((text(event.data.mapping_start.anchor), []))
    case YAML_SEQUENCE_END_EVENT, YAML_MAPPING_END_EVENT:
      let items: [Node]
      (anchor, items) = open.removeLast()
      node.value = event.type == YAML_MAPPING_END_EVENT ? Self.object(items) : .array(items.map(\.value))
      node.size += items.reduce(0) { $0 + $1.size }
      node.depth = 1 + items.reduce(0) { max($0, $1.depth) }
    case YAML_SCALAR_EVENT:
      let scalar = event.data.scalar
      let word = String(decoding: UnsafeBufferPointer(start: scalar.value, count: scalar.length), as: UTF8.self)
      let isPlain = scalar.plain_implicit == 1
      node.value = isPlain ? YAMLScalar.plain(word) : YAMLScalar.value(word, tag: text(scalar.tag))
      if keepsText, node.value != .null { node.value = .string(word) }
      for byte in word.utf8 { node.size += byte < 0x20 ? 6 : byte == 0x22 || byte == 0x5c ? 2 : 1 }
      (node.isMergeKey, anchor) = (isPlain && word == "<<", text(scalar.anchor))
    case YAML_ALIAS_EVENT:
      guard let name = text(event.data.alias.anchor), let found = anchors[name],
        open.count + found.depth <= Self.maximumDepth
      else { break }
      node = found
    default: return
    }
    if let anchor { anchors[anchor] = node }
    if event.type == YAML_ALIAS_EVENT || open.last?.items.last?.isMergeKey == true {
      if node.size <= budget { budget -= node.size } else { node = Node() }
    }
    open[open.count - 1].items.append(node)
  }

  /// A mapping's own keys override merged ones, and the first of a list of merged mappings overrides the others.
  private static func object(_ items: [Node]) -> JSON {
    let pairs = stride(from: 1, to: items.count, by: 2).map { (items[$0 - 1], items[$0].value) }
    var object = JSONObject()
    for (key, value) in pairs where key.isMergeKey {
      for case .object(let merged) in (value.array ?? [value]).reversed() {
        for (name, value) in merged { object[name] = value }
      }
    }
    // As text, a key that is a list or a mapping would double its escapes with each level.
    for (key, value) in pairs where !key.isMergeKey && key.depth == 0 {
      object[key.value.string ?? String(decoding: key.value.utf8(), as: UTF8.self)] = value
    }
    return .object(object)
  }

  /// Replaces escapes like `\ud83e\udd17`, which `json.dumps` writes and libyaml refuses. Nil if there are none.
  private static func joiningSurrogates(_ text: ArraySlice<UInt8>) -> ArraySlice<UInt8>? {
    var (rest, joined) = (text, ArraySlice<UInt8>())
    func unit(at offset: Int, from first: UInt32) -> UInt32? {
      let escape = rest.dropFirst(offset).prefix(6)
      guard escape.starts(with: "\\u".utf8) else { return nil }
      return UInt32(String(decoding: escape.dropFirst(2), as: UTF8.self), radix: 16)
        .flatMap { $0 & ~0x3ff == first ? $0 - first : nil }
    }
    while let byte = rest.first {
      if byte == 0x5c, let high = unit(at: 0, from: 0xd800), let low = unit(at: 6, from: 0xdc00),
        let scalar = Unicode.Scalar(0x10000 + high << 10 + low)
      {
        joined += scalar.utf8
        rest.removeFirst(12)
      } else {
        joined.append(rest.removeFirst())
      }
    }
    return joined.count < text.count ? joined : nil
  }
}
