import CompactEncoding
import HypercoreCrypto
import JSON
import Protomux
import ProtomuxRPC
import Replication
import TestSupport
import UDX

/// The examples of `wire.md` and `udx.md`.
extension ExampleTypes {
  static let wire: [String: Encoder] = [
    "udx": { value in
      let header = UDXHeader(
        flags: UDXFlags(rawValue: UInt8(try value.number("flags"))), streamID: UInt32(try value.number("stream")),
        window: UInt32(try value.number("window")), sequence: UInt32(try value.number("number")),
        acknowledgement: UInt32(try value.number("next")))
      let ranges = try (value["ranges"]?.array ?? []).flatMap { range in
        let ends = try (range.array ?? []).map { UInt32(try $0.number()) }
        return try coded(UDXRange(start: ends[0], end: ends[1]))
      }
      return try coded(header) + ranges + (value["data"]?.bytes() ?? [])
    },
    "secretstream": { value in
      var (sender, receiver) = try (stream(value), stream(value))
      var last: [UInt8] = []
      for message in try value.list("messages") {
        last = sender.seal(try message.bytes())
        guard try receiver.open(last) == message.bytes() else { throw VectorError("the frame does not open") }
      }
      return last
    },
    "frame": { value in
      var mux = Protomux()
      let channels = try (1...16).map { try mux.open(PairKey("p\($0)")) }
      _ = mux.takeFrames()
      let messages = value.array ?? [value]
      if messages.count > 1 { mux.cork() }
      for message in messages {
        if let name = message["open"]?.string {
          var fresh = Protomux()
          _ = try fresh.open(
            PairKey(name, message["id"]?.bytes() ?? []), handshake: message["handshake"]?.bytes() ?? [])
          return fresh.takeFrames()[0]
        }
        let channel = channels[Int(try message.number("channel")) - 1]
        if message["close"] != nil {
          mux.close(channel)
        } else {
          try mux.send(message.bytes("payload"), type: message.number("type"), on: channel)
        }
      }
      if messages.count > 1 { mux.uncork() }
      return mux.takeFrames()[0]
    },
    "capability": { value in
      ReplicationCapability.make(
        try value.text("role") == "initiator" ? .initiator : .responder, coreKey: try value.key("coreKey"),
        handshakeHash: try value.bytes("handshakeHash")
      ).bytes
    },
    "handshake": { try coded(HandshakeMessage(capability: $0.key("capability"))) },
    "sync": {
      let value = $0.adding([
        "fork": 0, "remoteLength": 0, "canUpgrade": false, "uploading": false, "downloading": false,
        "hasManifest": false,
        "allowPush": false,
      ])
      return try coded(
        SyncMessage(
          fork: value.number("fork"), length: value.number("length"), remoteLength: value.number("remoteLength"),
          canUpgrade: value.flag("canUpgrade"), uploading: value.flag("uploading"),
          downloading: value.flag("downloading"), hasManifest: value.flag("hasManifest"),
          allowPush: value.flag("allowPush")))
    },
    "no data": {
      try coded(NoDataMessage(request: $0.number("request"), reason: .init(rawValue: $0.number("reason"))))
    },
    "want": {
      try coded(WantMessage(start: $0.number("start"), length: $0.number("length"), any: $0["any"]?.bool ?? false))
    },
    "bitfield": {
      try coded(
        BitfieldMessage(start: $0.number("start"), words: $0.list("words").map { UInt32(try $0.number()) }))
    },
    "range": {
      try coded(RangeMessage(drop: $0["drop"]?.bool ?? false, start: $0.number("start"), length: $0.number("length")))
    },
    "extension": { try coded(ExtensionMessage(name: $0.text("name"), payload: $0.bytes("payload"))) },
    "announce": {
      WakeupMessage.announce(
        try ($0.array ?? []).map { Checkout(key: try $0.key("key"), length: try $0.number("length")) }
      ).encoded()
    },
    "rpc request": {
      try coded(RPCRequest(id: $0.number("id"), method: $0.text("method"), value: $0.bytes("value")))
    },
    "rpc response": { value in
      guard let error = value["error"] else {
        return RPCResponse(id: try value.number("id"), .success(try value.bytes("value"))).encoded()
      }
      let code = try error["code"].map { _ in try RPCError.Code(rawValue: error.text("code")) } ?? nil
      let cause = try error["cause"].map { RPCError.Cause(try $0.text("message"), code: $0["code"]?.string) }
      return RPCResponse(
        id: try value.number("id"), .failure(RPCError(code, try error.text("message"), cause: cause))
      ).encoded()
    },
  ]

  private static func stream(_ value: JSON) throws -> SecretStream {
    SecretStream(key: try value.key("key"), header: try value.bytes("header"))
  }
}
