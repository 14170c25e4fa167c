import ByteCoding
import Registry

extension RegistryMethod {
  /// All methods: name, request, reply, required right, and handler.
  ///
  /// The server, `rpc-call` and the tests of the manual read this table, so adding a row adds a method.
  /// ``WriteBatch`` checks what a method writes. Declare a new request type in `Registry`, and add it to
  /// `RegistrySpecification.callSchema`.
  public static let all: [RegistryMethod] = [
    .write("put-entry", "@registry/entry") { (_, entry: Entry) in [.putEntry(entry)] },
    .write("ensure-entry", "@registry/entry", looksAtEntries: true) { (batch, entry: Entry) in
      // Compare bytes: two texts can look the same and still differ.
      try batch.entry(entry.name)?.encoded() == entry.encoded() ? [] : [.putEntry(entry)]
    },
    .write("rename-entry", "@registry/renaming", looksAtEntries: true) { (batch, names: Renaming) in
      guard var entry = try batch.entry(names.name) else {
        throw RegistryFailure.refused("There is no entry \(names.name)", code: "NO_SUCH_ENTRY")
      }
      guard try batch.entry(names.newName) == nil else {
        throw RegistryFailure.refused("There already is an entry \(names.newName)", code: "NAME_TAKEN")
      }
      entry.name = names.newName
      return [.deleteEntry(EntryName(names.name)), .putEntry(entry)]
    },
    .write("delete-entry", "@registry/entry-name") { (_, name: EntryName) in [.deleteEntry(name)] },
    .read("get-entry", "@registry/entry-name", reply: "@registry/entry-result") { (view, request: EntryName) in
      EntryResult(try view.get(request.name))
    },
    .read("get-entry-by-drive-key", "@registry/drive-key", reply: "@registry/entry-result") {
      (view, request: DriveKey) in EntryResult(try view.get(driveKey: request.key))
    },
    .read("list-entries", "@registry/list-request", reply: "@registry/list-response") { (view, request: ListRequest) in
      try view.list(request)
    },
    .read("status", reply: .type("@registry/status")) { try $0.status().encoded() },
    .read("node-status", reply: .json) { try $0.describe?() ?? [] },
    .write("add-writer", "@registry/writer", need: .admin) { (_, writer: WriterKey) in [.addWriter(writer)] },
    .write("remove-writer", "@registry/writer", need: .admin) { (_, writer: WriterKey) in [.removeWriter(writer)] },
  ]
}

extension RegistryFailure {
  /// The codes of valid calls that this caller or this node may not make, or that the current state does not allow.
  public static let refusals: Set = [
    "NOT_AUTHORIZED", "NOT_WRITABLE", "NOT_A_WRITER", "LAST_INDEXER", "MEMBER_IN_DOUBT", "NO_SUCH_ENTRY", "NAME_TAKEN",
    "TOO_FEW_LEFT",
  ]
}
