import ByteCoding
package import Definitions

/// The files of a version that clients see. The protocol has no links, so those are left out.
package struct Listing: Sendable {
  package let id: VersionID
  package let version: ModelVersion
  package let files: [ModelVersion.File]

  package init(_ id: VersionID, _ version: ModelVersion) {
    (self.id, self.version, files) = (id, version, version.files.filter { $0.kind != .link })
  }

  package func file(_ path: String) throws(HubError) -> ModelVersion.File {
    guard let file = files.first(where: { $0.path.isExactly(path) }) else { throw .noFile(path, in: GitID(id)) }
    return file
  }

  package var list: FileList {
    FileList(
      id: GitID(id), files: files.map { FileList.File(path: $0.path, byteCount: $0.byteCount, content: .own($0.hash)) })
  }
}
