import HypercoreCrypto
import JSON

extension ApplyCodec {
  public func line(_ request: ApplyRequest) -> [UInt8] {
    var output: [UInt8] = []
    json(request).writeLine(to: &output)
    return output
  }

  private func json(_ request: ApplyRequest) -> JSON {
    switch request {
    case .hello(let offer):
      var object = JSONObject([
        ("type", "hello"), ("protocol", .string(Self.name)), ("version", ApplyMember.number(offer.version)),
        ("mode", .string(offer.mode.rawValue)),
      ])
      if !offer.views.isEmpty { object["views"] = .array(offer.views.map { .string($0) }) }
      return .object(object)
    case .batch(let batch):
      var views = JSONObject()
      for view in batch.views {
        var object = JSONObject([("length", ApplyMember.number(view.length))])
        if let last = view.last { object["last"] = .object(blocks.carried(last)) }
        views[view.name] = .object(object)
      }
      return [
        "type": "batch", "id": ApplyMember.number(batch.id), "resume": .bool(batch.isResuming),
        "views": .object(views), "nodes": .array(batch.nodes.map { json($0) }),
      ]
    case .block(let answer):
      return [
        "type": "block", "view": .string(answer.view), "index": ApplyMember.number(answer.index),
        "blocks": .array(answer.blocks.map { .object(blocks.carried($0)) }),
      ]
    }
  }

  package static let name = "ab-apply"

  private func json(_ node: ApplyNode) -> JSON {
    var object = JSONObject([
      ("core", .string(KeyIdentifier.encode(node.position.key))),
      ("length", ApplyMember.number(node.position.length)),
    ])
    for (name, value) in values.carried(node.value) { object[name] = value }
    object["batch"] = [ApplyMember.number(node.batchIndex), ApplyMember.number(node.batchRest)]
    if let base = node.base {
      object["indexed"] = .bool(base.isIndexed)
      if base.isOptimistic { object["optimistic"] = true }
      if base.isOfFounder { object["founder"] = true }
      object["heads"] = ApplyMember.json(base.heads)
    }
    if let classic = node.classic {
      object["clock"] = ApplyMember.json(classic.clock)
      object["prefix"] = ApplyMember.json(classic.prefix)
      object["operations"] = ApplyMember.number(classic.operations)
    }
    return .object(object)
  }
}
