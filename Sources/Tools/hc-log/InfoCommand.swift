import ArgumentParser
import ByteCoding
import Corestore
import Hypercore
import JSON
import StoreToolKit
import ToolKit

struct InfoCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "info", abstract: "Show the key, length and size of a log.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var options: OutputOptions

  @Argument(help: "The log: its name or key.")
  var log: LogReference

  func run() throws {
    let store = try location.open(isReadOnly: true)
    let output = Output.standard()
    try store.read {
      let found = try log.orMember(at: location) { try $0.find(in: store) }
      // Ask for the key pair directly: `isWritable` is always false in a read-only session.
      let head = try found.head()
      let name = try LogNames(store)[found.key]
      let canWrite = found.keyPair != nil
      let kind = LogKind(of: found)
      let outside = try store.outsideFiles(of: found.key)
      if options.json {
        try output.line(.object(object(found, head, kind, name: name, canWrite: canWrite)))
      } else {
        var table = table(found, head, kind, name: name, canWrite: canWrite)
        let size = outside.reduce(0) { $0 + $1.byteCount }
        if size > 0 { table.add("in files", "\(sizeText(size)), outside of the store") }
        try table.write(to: output)
      }
    }
    try output.flush()
  }

  private func object(_ log: Hypercore, _ head: Head, _ kind: LogKind?, name: String?, canWrite: Bool) -> JSONObject {
    var object = JSONObject()
    if let name { object["name"] = .string(name) }
    object["key"] = .string(options.text(log.key))
    object["discoveryKey"] = .string(log.discoveryKey.description)
    if let kind {
      object["kind"] = .string(kind.name)
      object["format"] = .string(kind.format)
    }
    object["length"] = .integer(Int64(head.length))
    object["byteLength"] = .integer(Int64(head.byteLength))
    object["fork"] = .integer(Int64(head.fork))
    object["contiguousLength"] = .integer(Int64(log.contiguousLength))
    object["treeHash"] = .string(head.rootHash.description)
    object["signature"] = head.signature.map { .string(Hex.encode($0)) } ?? .null
    object["writable"] = .bool(canWrite)
    object["frozen"] = .bool(log.isFrozen)
    if let manifest = log.manifest {
      object["manifest"] = .string(Hex.encode(manifest.encoded()))
      object["quorum"] = .integer(Int64(manifest.quorum))
      object["signers"] = .array(manifest.signers.map { .string(options.text($0.publicKey)) })
    }
    return object
  }

  private func table(_ log: Hypercore, _ head: Head, _ kind: LogKind?, name: String?, canWrite: Bool) -> Table {
    var table = Table()
    if let name { table.add("name", name) }
    table.add("key", options.text(log.key))
    table.add("discovery key", log.discoveryKey.description)
    if let kind { table.add("kind", "\(kind)") }
    table.add("length", "\(head.length)")
    table.add("size", sizeText(head.byteLength))
    if log.contiguousLength < head.length {
      table.add(cells: [.init("stored without gap", brief: "without gap"), "\(log.contiguousLength)"])
    }
    if head.fork > 0 { table.add("truncations", "\(head.fork)") }
    table.add("tree hash", head.rootHash.description)
    let signature = head.signature.map { Hex.encode($0) } ?? "none"
    table.add(cells: ["signature", .init(signature, brief: BriefText.cut(signature, to: 64))])
    table.add("writable here", canWrite ? "yes" : "no")
    if log.isFrozen {
      table.add(cells: ["frozen", .init("the writer signed two conflicting histories", tone: .problem)])
    }
    if let manifest = log.manifest {
      table.add(
        "manifest", "version \(manifest.version), \(manifest.quorum) of \(counted(manifest.signers.count, "signer"))")
      for signer in manifest.signers { table.add("signer", options.text(signer.publicKey)) }
    } else {
      table.add("manifest", "not known yet")
    }
    return table
  }
}
