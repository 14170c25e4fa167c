import Hyperdispatch
import JSON
import Registry
import Testing

@Suite struct DefinitionTests {
  private static let balance = #"{"name": "balance", "type": "uint", "required": true}"#
  private static let login = #"{"name": "login", "type": "string", "required": true}"#
  private static let index = #"{"name": "by-login", "collection": "@bank/account", "key": ["login"], "unique": true}"#

  @Test func operationsKeepTheirIdsWhereverTheDescriptionHasThem() throws {
    let first = try Bank.definition()
    let second = try Bank.widened(after: first)
    #expect(first.dispatch.routes.map(\.id) == [16, 17, 18])
    let ids = ["put-account", "transfer", "put-order", "delete-order"].map { second.dispatch.route("@bank/" + $0)?.id }
    #expect(ids == [16, 18, 19, 20])
    #expect(second.version == 2 && second.collection("account")?.id == first.collection("account")?.id)
    #expect(try Definition(text: second.text).hash == second.hash)
    #expect(try Bank.widened(after: second).meansTheSame(as: second))
    #expect(try !Bank.definition(after: first, (#""version": 1"#, #""version": 2"#)).meansTheSame(as: first))
  }

  @Test(arguments: [
    (balance, balance + #", {"name": "city", "type": "string", "required": true}"#, "cannot be required"),
    (balance, #"{"name": "credit", "type": "uint", "required": true}"#, "balance is missing"),
    (balance, #"{"name": "balance", "type": "int", "required": true}"#, "to required int"),
    (balance, #"{"name": "balance", "type": "uint", "required": true, "array": true}"#, "to required list of uint"),
    (balance, #"{"name": "balance", "type": "uint"}"#, "to optional uint"),
    (balance, #"{"name": "city", "type": "string"}, "# + balance, "balance must keep position"),
    (#""key": ["id"]"#, #""key": ["login"]"#, "key cannot change"),
    (#""unique": true"#, #""unique": false"#, "unique cannot change"),
    (index, "", "lacks the index by-login"),
    (#""name": "transfer", "requestType"#, #""name": "send", "requestType"#, "lacks the operation transfer"),
    (
      index, index + #", {"name": "rich", "collection": "@bank/account", "key": ["balance"], "unique": true}"#,
      "cannot be unique"
    ),
  ])
  func aChangeThatWouldMisreadStoredDataIsRefused(old: String, new: String, cause: String) throws {
    let error = #expect(throws: DescriptionError.self) { try Bank.definition(after: Bank.definition(), (old, new)) }
    #expect(error?.kind == .incompatible && error?.description.contains(cause) == true, "\(error?.description ?? "")")
  }

  @Test(arguments: [
    (#""key": ["id"]"#, #""key": []"#, "account"),
    (#""key": ["id"]"#, #""key": ["id"], "trigger": "count""#, "trigger"),
    (#""key": ["login"]"#, #""key": {"type": "string", "map": "words"}"#, "map"),
    (login, #"{"name": "login", "type": "string"}"#, "required"),
    (#", "program": {"name": "bank", "version": 1}"#, "", #"needs the field "program""#),
    (#"{"name": "bank", "#, #"{"name": "../../bin/sh", "#, "program"),
    (#""name": "transfer", "requestType"#, #""name": "status", "requestType"#, "status"),
    (#""name": "transfer", "requestType"#, #""name": "transfer", "id": 5, "requestType"#, "id"),
  ])
  func whatNoNodeCanRunIsRefusedByName(old: String, new: String, cause: String) throws {
    let error = #expect(throws: DescriptionError.self) { try Bank.definition((old, new)) }
    let text = error?.description ?? ""
    #expect(error?.kind == .invalid && text.hasPrefix("bank.json") && text.contains(cause), "\(text)")
  }
}
