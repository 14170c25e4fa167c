import Autobase
import CompactEncoding
import JSON
import Registry
import RegistryNode
import Testing

/// A small database with a unique index and a program, and its later forms.
enum Bank {
  static let nothing = JSON.object(JSONObject())

  static let text = """
    {"namespace": "bank",
     "types": [
       {"name": "account", "fields": [
         {"name": "id", "type": "uint", "required": true}, {"name": "login", "type": "string", "required": true},
         {"name": "balance", "type": "uint", "required": true}]},
       {"name": "transfer", "fields": [
         {"name": "from", "type": "uint", "required": true}, {"name": "to", "type": "uint", "required": true},
         {"name": "amount", "type": "uint", "required": true}]}],
     "collections": [{"name": "account", "schema": "@bank/account", "key": ["id"]}],
     "indexes": [{"name": "by-login", "collection": "@bank/account", "key": ["login"], "unique": true}],
     "operations": [{"name": "transfer", "requestType": "@bank/transfer", "program": {"name": "bank", "version": 1}}]}
    """

  /// The description, with each first text replaced by the second.
  static func definition(after previous: Definition? = nil, _ edits: (String, String)...) throws -> Definition {
    var text = text
    for (old, new) in edits {
      let parts = text.split(separator: old, maxSplits: 1, omittingEmptySubsequences: false)
      try #require(parts.count == 2, "\(old)")
      text = parts.joined(separator: new)
    }
    return try Definition(Description(JSON(parsing: text), name: "bank.json"), after: previous)
  }

  /// Adds the optional field `city`, an index on it, and a collection before the old one.
  static func widened(after previous: Definition) throws -> Definition {
    try definition(
      after: previous,
      (
        #""balance", "type": "uint", "required": true}"#,
        #""balance", "type": "uint", "required": true}, {"name": "city", "type": "string"}"#
      ),
      (#""indexes": ["#, #""indexes": [{"name": "by-city", "collection": "@bank/account", "key": ["city"]}, "#),
      (#""collections": ["#, #""collections": [{"name": "order", "schema": "@bank/transfer", "key": ["from", "to"]}, "#)
    )
  }

  static func account(_ id: Int, _ balance: Int = 0, login: String? = nil) -> JSON {
    ["id": .integer(Int64(id)), "login": .string(login ?? "user-\(id)"), "balance": .integer(Int64(balance))]
  }

  /// The program `bank`, without a process.
  final class Teller: LinePrograms {
    private var request = JSON.null
    private var accounts: [JSON] = []
    var isInstalled = true

    func interrupt(_ program: Definition.Program) {}
    func fingerprint(of program: Definition.Program) -> Fixed32? { nil }

    func exchange(_ line: JSON, with program: Definition.Program) throws -> JSON {
      guard isInstalled else { throw CannotApply.program("\(program.fileName) is missing") }
      if let new = line["request"] { (request, accounts) = (new, []) } else { accounts.append(line["record"] ?? .null) }
      guard accounts.count == 2 else {
        return ["get": "account", "key": ["id": request[accounts.isEmpty ? "from" : "to"] ?? .null]]
      }
      let amount = request["amount"]?.integer ?? 0
      guard accounts[0]["balance"]?.integer ?? 0 >= amount else { return ["refuse": "too little"] }
      let changes = zip(accounts, [-amount, amount]).map { account, step -> JSON in
        var record = account.object ?? JSONObject()
        record["balance"] = .integer((account["balance"]?.integer ?? 0) + step)
        return ["put": "account", "record": .object(record)]
      }
      return ["changes": .array(changes)]
    }
  }
}

extension MemoryCluster {
  /// Connected indexers of a new database.
  convenience init(seed: UInt64, of definition: Definition?, count: Int) throws {
    self.init(seed: seed)
    self.definition = definition
    for _ in 0..<count {
      programs = Bank.Teller()
      try add()
    }
    connectAll()
    for key in members.dropFirst().compactMap(\.node.localKey) { try append(.addWriter(key.bytes), at: 0) }
    try #require(try run { try members.allSatisfy { try $0.node.base.status().indexers.count == count } })
    try settle()
  }

  /// Answers calls in one batch: each with its reply, or the code of its failure.
  @discardableResult
  func call(at number: Int, _ calls: [(String, JSON)]) -> [JSON] {
    let service = RegistryService(members[number].node, rights: RegistryRights(unnamedWriters: .all))
    let results = service.respond(to: calls.map { .init(right: .write, method: $0, value: $1.utf8()) })
    members[number].driver.committed(at: now)
    return results.map { result in
      switch result {
      case .success(let bytes): (try? JSON(parsing: bytes)) ?? "ok"
      case .failure(let failure): .string(failure.code)
      }
    }
  }

  @discardableResult
  func call(at number: Int, _ method: String, _ request: JSON = Bank.nothing) -> JSON {
    call(at: number, [(method, request)])[0]
  }

  @discardableResult
  func append(_ operation: DatabaseOperation, at number: Int) throws -> Ticket {
    let length = try members[number].node.base.append(operation.encoded())
    members[number].driver.committed(at: now)
    return Ticket(writer: try #require(members[number].node.localKey), length: length)
  }

  func split() throws { for number in members.indices { try isolate(number) } }

  /// Runs until all is signed, and checks that all nodes have the same blocks.
  func settle() throws {
    try run(500)
    try #require(try run { try members.allSatisfy { try $0.node.base.status().wait == .nothing } })
    try run(500)
    for member in members { try #expect(member.blocks() == members[0].blocks()) }
  }
}
