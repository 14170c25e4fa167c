import CompactEncoding
import Corestore
import Hypercore
import JSON
import Testing

@testable import Autobase
@testable import AutobaseOrder

/// A cluster whose nodes have names, and the events that happen to it. Nodes meet only where a story says so.
final class Story {
  var cluster = StoreCluster()
  private var names: [String] = []
  private var valueCount = 0

  /// Begins with a founder that has written so many values.
  init(_ founder: String, writes count: Int = 40) throws {
    (cluster.pace, cluster.makesOffers) = (100, true)
    try arrives(founder)
    try self[founder].appendAck()
    try writes(founder, count)
  }

  subscript(name: String) -> Autobase { cluster.bases[place(name)] }
  func place(_ name: String) -> Int { names.firstIndex(of: name)! }
  func store(_ name: String) -> Corestore { cluster.stores[place(name)] }

  // MARK: Events

  /// A new node starts, and knows only the key.
  func arrives(_ name: String) throws {
    names.append(name)
    try cluster.add(seed: UInt8(names.count))
    (self[name].application as? RecordedApplication)?.ignoresRefusals = true
  }

  func writes(_ name: String, _ count: Int) throws {
    for _ in 0..<count {
      valueCount += 1
      try self[name].append(cluster.value("\(valueCount)"))
    }
  }

  /// The nodes are connected with each other, and with nobody else, for a minute.
  func meet(_ names: String...) throws { try meet(names) }

  func meet(_ names: [String]) throws {
    for _ in 0..<10 {
      try cluster.settle(names.map(place))
      cluster.now += 6_000
    }
  }

  /// The same for nodes that never agree, and so answer each other without end.
  func quarrel(_ names: String...) throws {
    for _ in 0..<5 {
      try cluster.settle(names.map(place), rounds: 10)
      cluster.now += 6_000
    }
  }

  /// A new node arrives, and the first of the members adds it.
  func joins(_ name: String, _ members: String..., asIndexer: Bool = true) throws {
    try arrives(name)
    try meet(members + [name])
    try self[members[0]].append(cluster.addition(of: place(name), isIndexer: asIndexer))
    try meet(members + [name])
  }

  /// The first of the members removes a node.
  func remove(_ name: String, _ members: String...) throws {
    try self[members[0]].append(cluster.removal(of: place(name)))
    try meet(members)
  }

  /// A node replaces the indexers by itself and some others, without their votes.
  func goesOnAlone(_ name: String, with others: String...) throws {
    let base = self[name]
    let keys = try ([name] + others).map { try #require(self[$0].local).key }
    let start = try #require(base.replacementStart)
    let system: JSON = ["key": text(start.key), "length": number(start.length)]
    let operation: JSON = ["fork": ["indexers": .array(keys.map { text($0) }), "system": system]]
    try base.append(Array(operation.text().utf8))
    #expect(base.info.indexers.map(\.key) == keys)
    try meet([name] + others)
  }

  /// A node ends, and starts again with its store.
  func restarts(_ name: String) throws {
    let application = RecordedApplication()
    application.ignoresRefusals = true
    cluster.bases[place(name)] = try Autobase(store(name), application, options: cluster.options)
  }

  // MARK: What holds

  /// All values of a node's view. Throws when a block is missing.
  func values(_ name: String) throws -> [[UInt8]] { try self[name].view("view").blocks() }

  func expectAgreement(_ names: String..., sourceLocation: SourceLocation = #_sourceLocation) throws {
    for name in names {
      let view = try self[name].view("view")
      #expect(self[name].systemKey == self[names[0]].systemKey, "\(name)", sourceLocation: sourceLocation)
      #expect(try values(name) == values(names[0]), "\(name)", sourceLocation: sourceLocation)
      #expect(view.signedLength == view.length, "\(name)", sourceLocation: sourceLocation)
    }
  }
}
