import Autobase
package import ByteCoding
import HypercoreCrypto
public import JSON
import Registry

/// The status as JSON: a running node sends it, and commands read it.
extension NodeStatus {
  /// - Parameter isPublic: whether any caller may read the result. Logs outside the registry are then left out, since
  ///   the key of a log is all it takes to read the log.
  public func object(isPublic: Bool = false) -> JSONObject {
    func name(_ key: Fixed32) -> String { KeyIdentifier.encode(key) }
    var object = JSONObject()
    if let view {
      object["viewLength"] = .integer(Int64(view.length))
      object["signedLength"] = .integer(Int64(view.signedLength))
    }
    if let live {
      object["replicating"] = .integer(Int64(live.replicatingCount))
      object["turnedAway"] = .integer(Int64(live.turnedAwayCount))
      if let search = live.search { object["search"] = search.json(name) }
      if let time = live.standstill { object["standstill"] = .integer(Int64(clamping: time)) }
      object["peers"] = .array(live.peers.map(\.json))
      object["logs"] = .array(live.logs.filter { $0.isOfRegistry || !isPublic }.map { $0.json(name) })
      if let problem = live.storeProblem {
        object["store"] = .string("\(problem)")
        object["storeProblem"] = problem.json
      }
      if let problem = live.programProblem { object["programProblem"] = .string(problem) }
      if let text = live.joining { object["joining"] = .string(text) }
      object["listening"] = .array(live.listening.map { .string($0) })
      if let url = live.http { object["http"] = .string(url) }
      object["https"] = live.https?.json
      object["addresses"] = .array(live.addresses.map { .string($0) })
      object["dht"] = live.dht.isEmpty ? .null : .string(live.dht)
      object["closedDoors"] = .array(live.closedDoors.map { .string(name($0)) })
      if !live.isolations.isEmpty { object["isolated"] = .array(live.isolations.map { $0.json(name) }) }
      object["reachable"] = live.reach?.json
      object["copies"] = live.copies?.json
      object["scrub"] = live.scrub?.json
      object["backup"] = live.backup?.json
      object["compaction"] = live.compaction?.json
      object["nodes"] = .array(
        (live.nodes ?? []).map { node in
          var item = node.json.object ?? JSONObject()
          addStopVerdict(on: node.key, to: &item)
          return .object(item)
        })
      if !isPublic {
        live.addFieldsForTools(to: &object)
        object["clock"] = live.clock.map { .integer(Int64(clamping: $0)) }
        object["settingStamps"] = .array(
          (live.nodes ?? []).map { node in node.settings.map { .string(Hex.encode($0.encoded())) } ?? .null })
        object["programLists"] = .array(
          (live.nodes ?? []).map { node in node.programs.map { .string(Hex.encode($0.encoded())) } ?? .null })
      }
    }
    object["clusterBackup"] = clusterBackup?.json
    conflicts.add(to: &object)
    object["grantExpiries"] = .array(grantExpiries.map(\.json))
    object["private"] = privacy.map { .bool($0.isPrivate) } ?? .null
    object["waits"] = .string(waitsText)
    object["waiting"] = .array(waits.map { $0.json(name) })
    object["problems"] = .array(problems.map { $0.problemJSON(name) })
    return object
  }

  package func addStopVerdict(on member: Fixed32?, to object: inout JSONObject) {
    let objections = member.flatMap(stopObjections)
    object["okToStop"] = objections.map { .bool($0.isEmpty) } ?? .null
    object["stopObjections"] = .array((objections ?? []).map { .string($0) })
  }

  public var waitsText: String {
    waits.isEmpty ? "\(AutobaseStatus.Wait.nothing)" : waits.map(\.text).joined(separator: "; ")
  }
}

extension LiveStatus {
  public init(_ json: JSON) {
    func list<T>(_ name: String, _ read: (JSON) -> T?) -> [T]? { json[name]?.array?.compactMap(read) }
    logs = list("logs") { NodeStatus.Log($0) } ?? []
    peers = list("peers") { Peer($0) } ?? []
    nodes = list("nodes") { Node($0) }
    for (index, item) in zip((nodes ?? []).indices, json["programLists"]?.array ?? []) {
      nodes?[index].programs = item.string.flatMap { Hex.decode($0) }.flatMap { try? ProgramList(decoding: $0) }
    }
    for (index, item) in zip((nodes ?? []).indices, json["settingStamps"]?.array ?? []) {
      nodes?[index].settings = item.string.flatMap { Hex.decode($0) }.flatMap { try? SettingStamps(decoding: $0) }
    }
    replicatingCount = Int(json["replicating"]?.integer ?? 0)
    turnedAwayCount = Int(json["turnedAway"]?.integer ?? 0)
    (standstill, clock) = (json["standstill"]?.unsigned, json["clock"]?.unsigned)
    (programProblem, joining) = (json["programProblem"]?.string, json["joining"]?.string)
    (listening, http) = (list("listening") { $0.string } ?? [], json["http"]?.string)
    https = HTTPSStatus(json["https"])
    (addresses, dht) = (list("addresses") { $0.string } ?? [], json["dht"]?.string ?? "")
    closedDoors = list("closedDoors") { Fixed32($0) } ?? []
    (backup, compaction) = (json["backup"].map { JobStatus($0) }, json["compaction"].map { JobStatus($0) })
    reach = ReachStatus(json["reachable"])
    (copies, scrub) = (ReplicaStatus(json["copies"]), json["scrub"].map { ScrubReport($0) })
    func wait(_ json: JSON) -> NodeWait? { json["reason"]?.string.map { NodeWait($0, json["text"]?.string ?? "") } }
    (search, isolations) = (json["search"].flatMap(wait), list("isolated", wait) ?? [])
    (secretFile, secretWaits) = (json["secretFile"]?.string, list("secretWaits", wait) ?? [])
    processWaits = list("processWaits", wait) ?? []
    permittedWriters = list("permittedWriters") { Fixed32($0) } ?? []
    storeProblem = json["storeProblem"].flatMap { StoreProblem($0) }
    func table<T>(_ name: String, _ read: (JSON) -> T?) -> [Fixed32: T]? {
      json[name]?.object?.reduce(into: [:]) { all, item in Fixed32(JSON.string(item.0)).map { all[$0] = read(item.1) } }
    }
    (lastReplicas, exhaustedLogs) = (table("lastReplicas", \.string), table("exhaustedLogs", \.unsigned) ?? [:])
    plainPeers = (table("plainPeers", \.bool) ?? [:]).map { PlainPeer(server: $0, isKnown: $1) }
    refusedPeers = list("refusedPeers") { RefusedPeer($0) } ?? []
    awaitsReplicas = json["awaitsReplicas"]?.bool == true
  }

  /// What the tools and stages on the node's store need to reach the same verdicts.
  fileprivate func addFieldsForTools(to object: inout JSONObject) {
    func table(_ items: [(Fixed32, JSON)]) -> JSON {
      .object(JSONObject(items.sorted { $0.0 < $1.0 }.map { (KeyIdentifier.encode($0), $1) }))
    }
    object["lastReplicas"] = lastReplicas.map { table($0.map { ($0, .string($1)) }) }
    object["exhaustedLogs"] = table(exhaustedLogs.map { ($0, .integer(Int64(clamping: $1))) })
    object["plainPeers"] = table(plainPeers.map { ($0.server, .bool($0.isKnown)) })
    object["refusedPeers"] = .array(refusedPeers.map(\.json))
    object["awaitsReplicas"] = .bool(awaitsReplicas)
    object["secretFile"] = secretFile.map { .string($0) }
    object["secretWaits"] = .array(secretWaits.map { $0.json { KeyIdentifier.encode($0) } })
    object["processWaits"] = .array(processWaits.map { $0.json { KeyIdentifier.encode($0) } })
    object["permittedWriters"] = .array(permittedWriters.map { .string(KeyIdentifier.encode($0)) })
  }
}

extension LiveStatus.StoreProblem {
  fileprivate var json: JSON { ["text": .string(text), "remedy": remedy.map { .string($0) } ?? .null] }

  fileprivate init?(_ json: JSON) {
    guard let text = json["text"]?.string else { return nil }
    self.init(text, remedy: json["remedy"]?.string)
  }
}

extension LiveStatus.Node {
  fileprivate var json: JSON {
    [
      "key": .string(KeyIdentifier.encode(key)), "name": name.map { .string($0) } ?? .null,
      "rpcKey": server.map { .string(KeyIdentifier.encode($0)) } ?? .null,
      "software": software.map { .string($0) } ?? .null,
      "operations": operations.map { .array($0.map { .integer(Int64(clamping: $0)) }) } ?? .null,
      "presence": .string(presence.rawValue), "silence": silence.map { .integer(Int64(clamping: $0)) } ?? .null,
      "route": route.map { .string($0.rawValue) } ?? .null, "private": isPrivate.map { .bool($0) } ?? .null,
      "clockSkew": clockSkew.map { .integer($0) } ?? .null, "makesBackups": .bool(makesBackups),
      "differsAt": parting.map { Ticket(writer: $0.key, length: $0.length).json } ?? .null,
      "cannotVote": voteObstacle?.json ?? .null,
    ]
  }

  fileprivate init?(_ json: JSON) {
    guard let key = Fixed32(json["key"]) else { return nil }
    self.init(key: key, card: nil)
    name = json["name"]?.string
    server = Fixed32(json["rpcKey"])
    software = json["software"]?.string
    operations = json["operations"]?.array?.compactMap(\.unsigned)
    presence = json["presence"]?.string.flatMap { NodePresence(rawValue: $0) } ?? .unknown
    (silence, clockSkew) = (json["silence"]?.unsigned, json["clockSkew"]?.integer)
    (route, isPrivate) = (json["route"]?.string.flatMap { Route(rawValue: $0) }, json["private"]?.bool)
    makesBackups = json["makesBackups"]?.bool == true
    voteObstacle = VoteObstacle(json["cannotVote"])
    parting = (try? Ticket(json["differsAt"] ?? .null)).map { Checkout(key: $0.writer, length: $0.length) }
  }
}

extension VoteObstacle {
  fileprivate var json: JSON { ["reason": .string(reason), "lasting": .bool(isLasting)] }

  fileprivate init?(_ json: JSON?) {
    guard let reason = json?["reason"]?.string else { return nil }
    self.init(reason: reason, isLasting: json?["lasting"]?.bool == true)
  }
}

extension LiveStatus.Peer {
  fileprivate var json: JSON {
    [
      "peer": .string(name), "connected": .bool(isConnected), "state": .string(state),
      "connections": .integer(Int64(connectionCount)), "foreign": .bool(isForeign),
    ]
  }

  fileprivate init(_ json: JSON) {
    self.init(
      name: json["peer"]?.string ?? "", isConnected: json["connected"]?.bool ?? false,
      state: json["state"]?.string ?? "", connectionCount: Int(json["connections"]?.integer ?? 0))
    isForeign = json["foreign"]?.bool ?? false
  }
}

extension Fixed32 {
  init?(_ json: JSON?) {
    guard let text = json?.string, let key = try? KeyIdentifier.decode(text) else { return nil }
    self = key
  }
}
