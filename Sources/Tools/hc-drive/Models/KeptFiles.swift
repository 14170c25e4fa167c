import ArgumentParser
import ByteCoding
import HubProtocol
import Hyperdrive
import Registry
import RegistryNode
import ToolKit
import Upstream

/// What the registry has of the files of an upstream's commit, and so need not come from there again.
final class KeptFiles {
  private let name: String
  private let head: VersionID?
  private let registry: RegistryOptions
  private let paths: Set<ExactText>
  private var places: [Fixed32: (id: VersionID, path: String)] = [:]
  private var drives: [VersionID: OpenDrive] = [:]

  /// - Parameter head: the version of this commit.
  init(of name: String, head: Publication.Named?, _ notes: VersionTable, _ registry: RegistryOptions) throws {
    (self.name, self.head, self.registry) = (name, head?.id, registry)
    paths = Set(exactly: head?.version.files.map(\.path) ?? [])
    for (_, id) in try notes.commits(of: name) {
      for file in try notes.requireVersion(name, id).files { places[file.hash] = (id, file.path) }
    }
  }

  func has(_ path: String) -> Bool { paths.contains(path) }

  func snapshot() throws -> HubSnapshot? {
    var bytes: [UInt8] = []
    guard let head else { return nil }
    try read(Mirror.listPath, of: head) { bytes += $0 }
    guard let snapshot = HubSnapshot(decoding: bytes) else {
      throw ToolError(.integrity, "the list of files of \(name)@\(head.short) cannot be read")
    }
    return snapshot
  }

  /// Where a content is. Those of small files are known only in this commit.
  func place(of file: FileList.File) -> (id: VersionID, path: String)? {
    head.flatMap { has(file.path) ? ($0, file.path) : nil } ?? file.hash.flatMap { places[$0] }
  }

  func read(_ path: String, of id: VersionID, _ take: ([UInt8]) throws -> Void) throws {
    var options = try DriveOptions.parse(["--", "model:\(name)@\(id)"])
    options.location = registry.location
    let open = try drives[id] ?? OpenDrive(reading: options, registry.peers)
    drives[id] = open
    try open.stream(open.file(DrivePath(unchecked: Array("/\(path)".utf8))), nil, take)
  }
}
