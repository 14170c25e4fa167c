import ByteCoding
import Registry
import RegistryCalls

/// What a node does for a ``RegistryMethod``.
enum MethodHandler: Sendable {
  /// Computes the reply to a request from the stored data.
  typealias Answer = @Sendable (RegistryService, RegistryService.Call) throws -> [UInt8]
  /// Decides which operations a request appends. ``WriteBatch`` checks them. The reply is empty.
  typealias Operations = @Sendable (inout WriteBatch, [UInt8]) throws -> [RegistryOperation]

  case read(Answer)
  /// `looksAtEntries`: whether the operations depend on the stored entries.
  case write(Operations, looksAtEntries: Bool)

  /// The handlers, by the names of their methods.
  static let all: [String: MethodHandler] = [
    "put-entry": writing { (_, entry: Entry) in [.putEntry(entry)] },
    "ensure-entry": writing(looksAtEntries: true) { (batch, entry: Entry) in
      // Compare bytes: two texts can look the same and still differ.
      try batch.entry(entry.name)?.encoded() == entry.encoded() ? [] : [.putEntry(entry)]
    },
    "rename-entry": writing(looksAtEntries: true) { (batch, names: Renaming) in
      guard var entry = try batch.entry(names.name) else {
        throw RegistryFailure.refused("There is no entry \(names.name)", code: "NO_SUCH_ENTRY")
      }
      guard try batch.entry(names.newName) == nil else {
        throw RegistryFailure.refused("There already is an entry \(names.newName)", code: "NAME_TAKEN")
      }
      entry.name = names.newName
      return [.deleteEntry(EntryName(names.name)), .putEntry(entry)]
    },
    "delete-entry": writing { (_, name: EntryName) in [.deleteEntry(name)] },
    "get-entry": reading { (view, request: EntryName) in EntryResult(try view.get(request.name)) },
    "get-entry-by-drive-key": reading { (view, request: DriveKey) in EntryResult(try view.get(driveKey: request.key)) },
    "list-entries": .read { service, call in
      let (request, view): (ListRequest, _) = (try decode(call.value), service.node.view)
      guard let progress = call.progress else { return try view.list(request).encoded() }
      return try service.share(of: call.caller) { try progress.list(request, in: view, work: &$0) }.encoded()
    },
    RegistryMethod.waitSigned: .read { service, call in
      let progress = call.progress ?? CallProgress()
      if !call.value.isEmpty { try progress.follow(decode(call.value), at: service.node) }
      guard try progress.isSigned(by: service.node) else { throw RegistryFailure.notSigned }
      return []
    },
    "status": .read { service, _ in try service.status().encoded() },
    "node-status": .read { service, _ in try service.describe?() ?? [] },
    "add-writer": writing { (_, writer: WriterKey) in [.addWriter(writer)] },
    "remove-writer": writing { (_, writer: WriterKey) in [.removeWriter(writer)] },
  ]

  private static func reading<Request: CompactDecodable & SendableMetatype>(
    _ handler: @escaping @Sendable (RegistryView, Request) throws -> any CompactEncodable
  ) -> MethodHandler {
    .read { service, call in try handler(service.node.view, decode(call.value)).encoded() }
  }

  private static func writing<Request: CompactDecodable & SendableMetatype>(
    looksAtEntries: Bool = false,
    _ handler: @escaping @Sendable (inout WriteBatch, Request) throws -> [RegistryOperation]
  ) -> MethodHandler {
    .write({ batch, bytes in try handler(&batch, decode(bytes)) }, looksAtEntries: looksAtEntries)
  }

  private static func decode<T: CompactDecodable>(_ bytes: [UInt8]) throws(RegistryFailure) -> T {
    do { return try T(decoding: bytes) } catch { throw .undecodable("\(error)") }
  }
}
