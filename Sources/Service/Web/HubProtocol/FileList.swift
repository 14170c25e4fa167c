package import ByteCoding
package import Definitions
import HypercoreCrypto
package import JSON

/// The files of a commit as clients are told of them.
package struct FileList: Sendable {
  package struct File: Sendable, Hashable {
    /// How the bytes are known. An upstream's ids pass unchanged, so that what clients have cached from there stays valid.
    package enum Content: Sendable, Hashable {
      /// By their SHA-256.
      case own(Fixed32)
      /// By the hash that git gives them.
      case small(gitID: GitID)
      /// By their SHA-256, and by git's id and the size of the pointer to them.
      case large(Fixed32, gitID: GitID, pointerSize: UInt64)
      /// Only by a Xet hash, which a node cannot compute. A large file of a repository with `storageVersion` 2 is so.
      case xet(gitID: GitID)
    }

    package let path: String
    package let byteCount: UInt64
    package let content: Content

    package init(path: String, byteCount: UInt64, content: Content) {
      (self.path, self.byteCount, self.content) = (path, byteCount, content)
    }

    package var hash: Fixed32? {
      switch content {
      case .own(let hash), .large(let hash, _, _): hash
      case .small, .xet: nil
      }
    }

    /// The id that git has for a file of an upstream.
    package var gitID: GitID? {
      switch content {
      case .own: nil
      case .small(let id), .large(_, let id, _), .xet(let id): id
      }
    }

    /// Its `ETag`, without the quotes.
    package var tag: String { hash?.description ?? objectID }

    /// Of a stand-in for git's id, clients need only that it differs for other contents.
    fileprivate var objectID: String {
      switch content {
      case .own(let hash): String(hash.description.prefix(40))
      case .small(let id), .large(_, let id, _), .xet(let id): id.description
      }
    }

    /// Every own file has this, since `hf cache verify` would take `oid` for git's id otherwise.
    fileprivate func large(as name: String) -> [(String, JSON)] {
      let pointerSize: UInt64 = if case .large(_, _, let size) = content { size } else { 0 }
      return hash.map {
        [("lfs", [name: .string("\($0)"), "size": .count(byteCount), "pointerSize": .count(pointerSize)])]
      } ?? []
    }

    package var item: JSONObject {
      var item = JSONObject(FileList.item("file", path, objectID, byteCount) + large(as: "oid"))
      // A value that is no hash marks the kind of file, and keeps clients from downloading by Xet.
      if case .xet = content { item["xetHash"] = "none" }
      return item
    }
  }

  package let id: GitID
  package let files: [File]

  package init(id: GitID, files: [File]) { (self.id, self.files) = (id, files) }

  package var byteCount: UInt64 { files.reduce(0) { min($0 + $1.byteCount, 1 << 62) } }

  package func tree(of folder: String, isRecursive: Bool) throws(HubError) -> [JSONObject] {
    let slash = UInt8(ascii: "/")
    let start = folder.utf8.split(separator: slash).flatMap { $0 + [slash] }
    guard start.isEmpty || files.contains(where: { $0.path.utf8.starts(with: start) }) else {
      throw .noFile(folder, in: id)
    }
    return items { $0.utf8.starts(with: start) && (isRecursive || !$0.utf8.dropFirst(start.count).contains(slash)) }
  }

  /// The folders and files with some paths.
  package func items(where isWanted: (String) -> Bool) -> [JSONObject] {
    Commit.folders(of: files.lazy.map { ExactText($0.path) }).filter { isWanted($0.text) }.sorted().map {
      let hash = Blake2b.hash([id.bytes, Array($0.text.utf8)])
      return JSONObject(Self.item("directory", $0.text, String(hash.description.prefix(40)), 0))
    } + files.filter { isWanted($0.path) }.map(\.item)
  }

  private static func item(_ type: JSON, _ path: String, _ id: String, _ size: UInt64) -> [(String, JSON)] {
    [("type", type), ("path", .string(path)), ("oid", .string(id)), ("size", .count(size))]
  }

  package func siblings(withSizes: Bool) -> JSON {
    .array(
      files.map { file in
        guard withSizes else { return ["rfilename": .string(file.path)] }
        return .object(
          JSONObject(
            [("rfilename", .string(file.path)), ("size", .count(file.byteCount)), ("blobId", .string(file.objectID))]
              + file.large(as: "sha256")))
      })
  }
}

extension JSON {
  package static func count(_ number: some BinaryInteger) -> JSON { .integer(Int64(clamping: number)) }
}
