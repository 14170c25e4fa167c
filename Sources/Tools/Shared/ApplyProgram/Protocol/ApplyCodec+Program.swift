import ByteCoding
import HypercoreCrypto
import JSON

// The program's side of `ab-apply(5)`: it reads requests and writes replies.

extension ApplyCodec {
  /// Decodes a request.
  ///
  /// - Parameter line: the line without its line feed.
  package func request(_ line: [UInt8]) throws(ApplyProtocolError) -> ApplyRequest {
    let (type, object) = try ApplyMember.object(line)
    switch type {
    case "hello":
      let name = try object.required("protocol", "a name") { $0.string }
      guard name == Self.name else { throw .member("protocol", expected: Self.name) }
      return .hello(
        ApplyOffer(
          version: try object.required("version", ApplyMember.number) { $0.unsigned },
          mode: try object.required("mode", "a mode") { $0.string.flatMap { ApplyMode(rawValue: $0) } },
          views: try object.optional("views", ApplyMember.names, ApplyMember.names) ?? []))
    case "batch": return .batch(try batch(object))
    case "block":
      return .block(
        ApplyBlocks(
          view: try object.required("view", "a name") { $0.string },
          index: try object.required("index", ApplyMember.number) { $0.unsigned },
          blocks: try object.required("blocks", "an array of blocks") { value in
            guard let items = value.array else { return nil }
            let found = items.compactMap { blocks.bytes(in: $0) }
            return found.count == items.count ? found : nil
          }))
    default: throw .type(found: type, expected: "a line of type \"hello\", \"batch\" or \"block\"")
    }
  }

  private func batch(_ object: JSONObject) throws(ApplyProtocolError) -> ApplyBatch {
    let states = try object.required("views", "an object") { $0.object }
    var views: [ApplyBatch.View] = []
    for (name, state) in states {
      guard let length = state["length"]?.unsigned else { throw .member("length", expected: ApplyMember.number) }
      let last = state["last"].flatMap { blocks.bytes(in: $0) }
      views.append(ApplyBatch.View(name: name, length: length, last: last))
    }
    let items = try object.required("nodes", "an array") { $0.array }
    var nodes: [ApplyNode] = []
    for item in items {
      guard let members = item.object else { throw .member("nodes", expected: "an array of objects") }
      nodes.append(try node(members))
    }
    return ApplyBatch(
      id: try object.required("id", ApplyMember.number) { $0.unsigned },
      isResuming: try object.required("resume", ApplyMember.flag) { $0.bool }, views: views, nodes: nodes)
  }

  private func node(_ object: JSONObject) throws(ApplyProtocolError) -> ApplyNode {
    let batch = try object.required("batch", "two numbers") { $0.array?.compactMap { $0.unsigned } }
    guard batch.count == 2 else { throw .member("batch", expected: "two numbers") }
    guard let value = values.bytes(in: .object(object)) else { throw .member("value", expected: values.rawValue) }
    var node = ApplyNode(
      position: Checkout(
        key: try object.required("core", ApplyMember.key, ApplyMember.key),
        length: try object.required("length", ApplyMember.number) { $0.unsigned }),
      value: value, batchIndex: batch[0], batchRest: batch[1])
    let list = "an array of positions"
    if let heads = try object.optional("heads", list, Checkout.list) {
      node.base = ApplyNode.Base(
        heads: heads, isIndexed: try object.required("indexed", ApplyMember.flag) { $0.bool },
        isOptimistic: try object.optional("optimistic", ApplyMember.flag) { $0.bool } ?? false)
      node.base?.isOfFounder = try object.optional("founder", ApplyMember.flag) { $0.bool } ?? false
    }
    if let clock = try object.optional("clock", list, Checkout.list) {
      node.classic = ApplyNode.Classic(
        clock: clock, prefix: try object.required("prefix", list, Checkout.list),
        operations: try object.required("operations", ApplyMember.number) { $0.unsigned })
    }
    return node
  }
}

extension ApplyCodec {
  /// Encodes a reply as a line, with its line feed.
  package func line(_ reply: ApplyReply) -> [UInt8] {
    var output: [UInt8] = []
    json(reply).writeLine(to: &output)
    return output
  }

  private func json(_ reply: ApplyReply) -> JSON {
    switch reply {
    case .hello(let hello):
      var object = JSONObject([
        ("type", "hello"), ("version", ApplyMember.number(hello.version)), ("values", .string(hello.values.rawValue)),
        ("blocks", .string(hello.blocks.rawValue)),
      ])
      if let views = hello.views { object["views"] = .array(views.map { .string($0) }) }
      if let limit = hello.limit { object["limit"] = ApplyMember.number(limit) }
      return .object(object)
    case .answer(let answer):
      var object = JSONObject([("type", "answer")])
      if let id = answer.id { object["id"] = ApplyMember.number(id) }
      object["results"] = .array(answer.results.map { json($0) })
      return .object(object)
    case .get(let get):
      var object = JSONObject([("type", "get")])
      if let view = get.view { object["view"] = .string(view) }
      object["index"] = ApplyMember.number(get.index)
      object["count"] = ApplyMember.number(get.count)
      return .object(object)
    }
  }

  private func json(_ result: ApplyResult) -> JSON {
    var object = JSONObject()
    if !result.appends.isEmpty {
      var appends = JSONObject()
      for append in result.appends { appends[append.view] = .array(append.blocks.map { json($0) }) }
      object["append"] = .object(appends)
    }
    var calls = result.calls.map { Self.json($0) }
    if let replacement = result.replacement {
      calls.append([
        "call": .string(ApplyReplacement.call), "system": ApplyMember.json(replacement.system),
        "indexers": .array(replacement.indexers.map { .string(KeyIdentifier.encode($0)) }),
      ])
    }
    if !calls.isEmpty { object["calls"] = .array(calls) }
    return .object(object)
  }

  private func json(_ block: [UInt8]) -> JSON {
    switch blocks {
    case .hex: .string(Hex.encode(block))
    case .utf8: .string(String(decoding: block, as: UTF8.self))
    case .json: (try? JSON(parsingExactly: block)) ?? .null
    }
  }

  private static func json(_ call: ApplyCall) -> JSON {
    switch call {
    case .addWriter(let key, let isIndexer):
      ["call": "add-writer", "core": .string(KeyIdentifier.encode(key)), "indexer": .bool(isIndexer)]
    case .removeWriter(let key): ["call": "remove-writer", "core": .string(KeyIdentifier.encode(key))]
    case .ackWriter(let key): ["call": "ack-writer", "core": .string(KeyIdentifier.encode(key))]
    case .preferFastForward: ["call": "prefer-fast-forward"]
    case .interrupt(let reason): ["call": "interrupt", "reason": .string(reason)]
    }
  }
}

extension Checkout {
  fileprivate static func list(_ value: JSON) -> [Checkout]? {
    ApplyMember.list(value, of: ApplyMember.position)
  }
}

extension ApplyEncoding {
  /// The bytes in an object of a request; nil when it has none. With ``json``, the text has no spaces.
  fileprivate func bytes(in object: JSON) -> [UInt8]? {
    if let value = object["value"] { return bytes(of: value) }
    return object["hex"]?.string.flatMap { Hex.decode($0) }
  }
}
