import CompactEncoding
import Corestore
import HTTP
import Hypercore
import HypercoreCrypto
import Hyperdrive
import JSON
import Registry
import RegistryNode

/// Answers `GET /drives/KEY`: the files of an entry's drive, page by page.
struct FileList: Sendable {
  private let key: Fixed32
  private let limit: Int
  private let after: DrivePath
  private let consistency: Consistency

  init(_ text: String, _ query: Parameters, _ consistency: Consistency) throws(Refusal) {
    guard let key = try? KeyIdentifier.decode(text) else { throw .badRequest("\(text) is not a valid drive key") }
    guard let after = try? DrivePath(query["after"] ?? "/", convention: .unix) else {
      throw .badRequest("the parameter \"after\" must be a valid path")
    }
    (self.key, self.after, self.consistency) = (key, after, consistency)
    limit = try query.limit()
  }

  static func refusal(_ reason: String) -> Refusal { Refusal(.notFound, "NO_SUCH_DRIVE", reason) }

  var step: Step { .read("http-files") { try response($0.node, $0.entries(consistency)) } }

  private func response(_ node: RegistryNode, _ entries: RegistryView) throws -> HTTPResponse {
    guard try entries.get(driveKey: key) != nil else {
      throw Self.refusal("no entry of the registry refers to this drive")
    }
    // Any writer can put the key of a private log into an entry.
    guard try node.store.has(key: key), try Drive.isDrive(node.store.get(key: key, isReadOnly: true), in: node.store)
    else { throw Self.refusal("this node does not have the drive") }
    // An error that left here would make the node wait for blocks, or count as a failure of its store.
    do { return .json(try page(of: Drive(key: key, in: node.store))) } catch {
      throw Self.refusal("this node cannot list the drive: \(error)")
    }
  }

  private func page(of drive: Drive) throws -> JSON {
    var files = try drive.files(after: after)
    var (listed, byteCount) = ([JSON](), 0)
    while listed.count < limit, byteCount < RegistryView.maximumPageSize, let file = try files.next() {
      var object = JSONObject([("path", .string("\(file.path)"))])
      object["link"] = file.entry.link.map { .string($0) }
      object["size"] = (try? file.content?.byteCount()).map { .integer(Int64(clamping: $0)) }
      listed.append(.object(object))
      byteCount += file.path.bytes.count + (file.entry.link?.utf8.count ?? 0)
    }
    var page = JSONObject([("version", .integer(Int64(drive.version))), ("files", .array(listed))])
    if try files.next() != nil { page["next"] = listed.last?["path"] }
    return .object(page)
  }
}
