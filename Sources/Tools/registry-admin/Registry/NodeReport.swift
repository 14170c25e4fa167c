import Autobase
import CompactEncoding
import Corestore
import Glibc
import Hypercore
import JSON
import NodeToolKit
import Registry
import RegistryNode
import ToolKit
import Transport
import TransportToolKit

struct NodeReport {
  let keys: Keys
  let storage: String
  let processID: Int32?
  let isRunning: Bool
  /// The process of each stage; none has one unless the node runs in stages.
  let stages: [(stage: NodeStage, processID: Int32?)]
  let status: NodeStatus
  let view: AutobaseStatus.View
  /// Nil while blocks of the view are missing, for example after a fast-forward, and until ``countEntries(_:)``.
  private(set) var entries: Int?
  /// Nil while the node lacks blocks, and until ``measureHistory(_:)``.
  private var history: HistorySize?
  let schema: KnownSchema
  let access: KnownAccess
  let storeSize: UInt64
  let activity: WriterActivity
  /// The names of the nodes, and which of them are up.
  let nodes: KnownNodes
  let serverKeys: ServerKeys
  /// The members that a private node does not know by their server keys; empty in a public database.
  let unadmitted: [(writer: Fixed32, guess: Fixed32?)]
  let answer: LiveStatus.Answer
  /// The members of a private database that ignore that setting.
  let openDoors: [Fixed32]

  var space: StoreSpace {
    var space = StoreSpace(of: storage, trash: status.live?.copies?.trashByteCount)
    space.history = history
    return space
  }

  var isStaged: Bool { stages.contains { $0.processID != nil } }
  var base: AutobaseStatus { status.base }
  var members: [(key: Fixed32, member: Member)] { status.members }

  /// - Parameter answer: the answer of the running node, requested before the store is read.
  init(_ node: RegistryNode, directory: String, live answer: LiveStatus.Answer, _ options: OutputOptions) throws {
    self.answer = answer
    storage = Setup.absolute(directory)
    let holder = NodeLock.holder(directory: directory)
    processID = holder
    stages = NodeStage.allCases.map { ($0, $0.holder(directory: directory)) }
    isRunning = holder != nil
    storeSize = ["", "-wal"].reduce(0) { $0 + Self.size(directory + "/store.db" + $1) }
    keys = try Keys(node)
    (schema, access) = (try KnownSchema(node), try KnownAccess(node))
    let others =
      NodeWait.ofStore(in: directory) + [answer.silence(processID: holder)].compactMap(\.self)
      + NodeStage.waits(directory: directory, restart: RunRecord(directory: directory).restartCommand)
    status = try NodeStatus(node, live: answer.status, others: others) { options.text($0) }
    guard let view = status.view else { throw AutobaseError.unknownView(RegistryView.name) }
    self.view = view
    // The list of members may not have arrived yet, which is among the waits.
    openDoors = status.isPrivate ? (try? node.membersIgnoringPrivacy(answer.status)) ?? [] : []
    activity = try WriterActivity(node, status.base, window: WriterActivity.standardWindowMilliseconds)
    let known = try KnownNodes(node, answer.status)
    (nodes, serverKeys) = (known, try node.serverKeys())
    // The list of members may not have arrived yet.
    let members = status.isPrivate ? (try? node.membersWithoutServerKey()) ?? [] : []
    unadmitted = members.filter { known.server($0.writer) == nil }
  }

  /// A step of its own, since it reads the whole view while the node has stored no count.
  mutating func countEntries(_ node: RegistryNode) throws {
    guard schema.hasEntries else { return }
    do { entries = try node.entryCount() } catch  where error is LogError || error is CannotApply { entries = nil }
  }

  /// A step of its own, since a command that waits makes many reports, and shows only the last.
  mutating func measureHistory(_ node: RegistryNode) { history = node.historySize() }

  private static func size(_ path: String) -> UInt64 {
    var info = stat()
    return stat(path, &info) == 0 ? UInt64(max(0, info.st_size)) : 0
  }

  /// Where the running node accepts peers and callers.
  var listening: [String] {
    (status.live?.listening ?? []) + values(of: "--listen", in: .peers).filter { $0.hasPrefix("unix:") }
  }

  var http: String? {
    status.live?.http
      ?? values(of: "--http", in: .calls).last { !$0.hasSuffix(":0") }
      .map { $0.hasPrefix("unix:") || $0.hasPrefix("http:") ? $0 : "http://" + $0 }
  }

  /// Addresses from the options of the node. Its status has no Unix sockets, and in stages no HTTP address.
  private func values(of option: String, in stage: NodeStage) -> [String] {
    guard let process = isStaged ? stages.first(where: { $0.stage == stage })?.processID : processID else { return [] }
    let list = RunRecord(directory: storage).options(ofProcess: process, stage: isStaged ? stage : nil)
    return list[option].options.compactMap(\.value).map { text in
      guard case .unix(let path)? = TransportAddress(text), !text.hasPrefix("http:") else { return text.withHost }
      return "unix:" + (path.hasPrefix("/") ? path : Folder.resolved("/proc/\(process)/cwd/" + path) ?? path)
    }
  }

  var refusedPeers: [RefusedPeer] { access.isPublic ? [] : status.live?.refusedPeers ?? [] }

  var system: AutobaseStatus.View? { base.views.last }

  /// The node's verdict, and the one problem that it cannot report itself.
  var problems: [NodeWait] {
    (isRunning ? [] : [NodeWait(.node, "no node is running on this store").asSentence]) + status.problems
  }

  /// Whether all known blocks of the writers' logs are here. A running node that does not answer may know of more.
  var isSynced: Bool { if case .silence = answer { false } else { status.isSynced } }
  var hasAllOfPeers: Bool { if case .silence = answer { false } else { status.hasAllOfPeers } }

  // MARK: For programs

  func object(_ options: OutputOptions) -> JSON {
    var object = keys.object(options)
    object["name"] = text(nodes.name, keys.local)
    object["storage"] = .string(storage)
    object["running"] = .bool(isRunning)
    object["processID"] = processID.map { .integer(Int64($0)) } ?? .null
    let processes = stages.map { ($0.stage.rawValue, $0.processID.map { JSON.integer(Int64($0)) } ?? JSON.null) }
    object["stages"] = isStaged ? .object(JSONObject(processes)) : .null
    object["writable"] = .bool(isWriter)
    object["isIndexer"] = .bool(base.isIndexer)
    object["entries"] = entries.map { .integer(Int64($0)) } ?? .null
    object["copies"] = status.live?.copies?.counts ?? .null
    object["scrub"] = status.live?.scrub?.json ?? .null
    object["backup"] = status.live?.backup?.json ?? .null
    status.conflicts.add(to: &object)
    object["grantExpiries"] = .array(status.grantExpiries.map(\.json))
    object["clusterBackup"] = status.clusterBackup?.json ?? .null
    object["compaction"] = status.live?.compaction?.json ?? .null
    object["schema"] = schema.json
    object["viewLength"] = .integer(Int64(view.length))
    object["indexedLength"] = .integer(Int64(view.indexedLength))
    object["signedLength"] = .integer(Int64(view.signedLength))
    object["systemLength"] = .integer(Int64(system?.length ?? 0))
    object["majority"] = .integer(Int64(base.majority))
    object["storeSize"] = .integer(Int64(storeSize))
    object["space"] = space.json
    object["writers"] = .array(members.map { .object(writer($0.key, $0.member, options)) })
    object["logs"] = .array(status.logs.map { $0.json(options.text) })
    object["votes"] = .array(base.votes.map { vote($0, options) })
    object["peers"] =
      status.live.map { live in
        .array(
          live.peers.map { ["peer": .string($0.name), "connected": .bool($0.isConnected), "state": .string($0.state)] })
      } ?? .null
    object["private"] = access.json
    object["openDoors"] = .array(openDoors.map { .string(options.text($0)) })
    object["listening"] = status.live == nil ? .null : .array(listening.map { .string($0) })
    object["http"] = http.map { .string($0) } ?? .null
    object["https"] = status.live?.https?.json ?? .null
    object["addresses"] = status.live.map { .array($0.addresses.map { .string($0) }) } ?? .null
    object["candidates"] = .array(
      status.candidates.map { ["key": .string(options.text($0.key)), "name": text(nodes.name, $0.key)] })
    object["notAdmitted"] = .array(
      refusedPeers.map { ["serverKey": .string(options.text($0.server)), "address": .string($0.address)] })
    object["reachable"] = status.live?.reach?.json ?? .null
    object["turnedAway"] = status.live.map { .integer(Int64($0.turnedAwayCount)) } ?? .null
    object["synced"] = .bool(isSynced)
    object["indexed"] = .bool(status.isIndexed)
    object["waits"] = .array(status.waits.map { $0.json(options.text) })
    object["problems"] = .array(problems.map { $0.problemJSON(options.text) })
    status.addStopVerdict(on: keys.local, to: &object)
    return .object(object)
  }

  private func text(_ name: (Fixed32) -> String?, _ key: Fixed32?) -> JSON {
    key.flatMap(name).map { .string($0) } ?? .null
  }

  private func vote(_ vote: AutobaseStatus.Vote, _ options: OutputOptions) -> JSON {
    [
      "key": .string(options.text(vote.node.key)), "length": .integer(Int64(vote.node.length)),
      "votes": .array(vote.votes.map { .string(options.text($0)) }),
      "missing": .array(vote.missing.map { .string(options.text($0)) }),
    ]
  }

  /// Whether the local log belongs to a member, no matter which process can write to it at the moment.
  private var isWriter: Bool {
    guard let local = keys.local else { return false }
    return members.contains { $0.key == local && !$0.member.isRemoved }
  }

  private func writer(_ key: Fixed32, _ member: Member, _ options: OutputOptions) -> JSONObject {
    let log = base.writers.first { $0.key == key }
    var object = JSONObject([("key", .string(options.text(key)))])
    object["isLocal"] = .bool(key == keys.local)
    object["isIndexer"] = .bool(base.indexers.contains(key))
    object["isPlain"] = .bool(!member.isRemoved && !member.isIndexer && !base.indexers.contains(key))
    object["isRemoved"] = .bool(member.isRemoved)
    object["length"] = .integer(Int64(member.length))
    object["storedLength"] = .integer(Int64(log?.length ?? 0))
    object["indexedLength"] = .integer(Int64(log?.indexedLength ?? 0))
    object["signedLength"] = log?.signedSystemLength.map { .integer(Int64($0)) } ?? .null
    object["lastSeen"] = activity[key].lastSeen.map { .integer(Int64($0)) } ?? .null
    object["name"] = text(nodes.name, key)
    object["serverKey"] = (nodes.server(key) ?? serverKeys.named(for: key)).map { .string(options.text($0)) } ?? .null
    object["release"] = text(nodes.release, key)
    switch nodes.presence(key) {
    case .up: object["up"] = true
    case .silent: object["up"] = false
    case .checking, .unknown, nil: object["up"] = .null
    }
    object["presence"] = nodes.presence(key).map { .string($0.rawValue) } ?? .null
    object["silence"] = nodes.silence(key).map { .integer(Int64(clamping: $0)) } ?? .null
    object["direct"] = status.live?.nodes?.first { $0.key == key }?.route.map { .bool($0 == .direct) } ?? .null
    object["head"] = .bool(log?.isHead ?? false)
    status.addStopVerdict(on: key, to: &object)
    return object
  }
}
