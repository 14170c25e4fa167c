package import ByteCoding
package import Definitions
import HypercoreCrypto
package import JSON

/// The files of a version as clients see them. The protocol has no links, so those are left out.
package struct Listing: Sendable {
  package let id: VersionID
  package let version: ModelVersion
  package let files: [ModelVersion.File]

  package init(_ id: VersionID, _ version: ModelVersion) {
    (self.id, self.version, files) = (id, version, version.files.filter { $0.kind != .link })
  }

  package func file(_ path: String) throws(HubError) -> ModelVersion.File {
    guard let file = files.first(where: { $0.path.isExactly(path) }) else { throw .noFile(path, in: id) }
    return file
  }

  // MARK: Trees

  private var folders: Set<ExactText> { Commit.folders(of: files.lazy.map { ExactText($0.path) }) }

  package func tree(of folder: String, isRecursive: Bool) throws(HubError) -> JSON {
    let slash = UInt8(ascii: "/")
    let start = folder.utf8.split(separator: slash).flatMap { $0 + [slash] }
    guard start.isEmpty || files.contains(where: { $0.path.utf8.starts(with: start) }) else {
      throw .noFile(folder, in: id)
    }
    return items { $0.utf8.starts(with: start) && (isRecursive || !$0.utf8.dropFirst(start.count).contains(slash)) }
  }

  /// The folders and files with some paths.
  package func items(where isWanted: (String) -> Bool) -> JSON {
    let folders = folders.filter { isWanted($0.text) }.sorted().map { folder -> JSON in
      let name = Blake2b.hash([id.bytes, Array(folder.text.utf8)])
      return ["type": "directory", "path": .string(folder.text), "oid": Self.objectID(name), "size": 0]
    }
    return .array(
      folders
        + files.filter { isWanted($0.path) }.map { file in
          [
            "type": "file", "path": .string(file.path), "oid": Self.objectID(file.hash), "size": .count(file.byteCount),
            "lfs": Self.large(file, as: "oid"),
          ]
        })
  }

  package func siblings(withSizes: Bool) -> JSON {
    .array(
      files.map { file in
        guard withSizes else { return ["rfilename": .string(file.path)] }
        return [
          "rfilename": .string(file.path), "size": .count(file.byteCount), "blobId": Self.objectID(file.hash),
          "lfs": Self.large(file, as: "sha256"),
        ]
      })
  }

  /// Stands for git's id, of which clients need only that it differs for other contents.
  private static func objectID(_ hash: Fixed32) -> JSON { .string(String(hash.description.prefix(40))) }

  /// Every file has this, since `hf cache verify` would take `oid` for git's id otherwise.
  private static func large(_ file: ModelVersion.File, as name: String) -> JSON {
    [name: .string("\(file.hash)"), "size": .count(file.byteCount), "pointerSize": 0]
  }

  // MARK: Ollama and llama.cpp

  /// What Ollama fetches beside the weights.
  package static let configuration = Array(#"{"model_format":"gguf"}"#.utf8)
  package static let configurationHash = SHA256.hash(configuration)

  /// - Parameter choice: a part of the name of a GGUF file, or `latest`.
  package func manifest(for choice: String) throws(HubError) -> JSON {
    // Projectors are no models of their own.
    let all = files.filter { $0.path.lowercased().hasSuffix(".gguf") && !$0.path.lowercased().contains("mmproj") }
    let wanted = choice == "latest" ? "q4_k_m" : choice.lowercased()
    let named = all.filter { $0.path.lowercased().contains(wanted) }
    // Q4_K must not find Q4_K_M first.
    guard
      let file = named.first(where: { $0.path.lowercased().hasSuffix(wanted + ".gguf") }) ?? named.first
        ?? (choice == "latest" ? all.first : nil)
    else {
      throw HubError(404, "the model has no GGUF file" + (choice == "latest" ? "" : " with \(choice) in its name"))
    }
    func layer(_ type: JSON, _ hash: Fixed32, _ size: UInt64) -> JSON {
      ["mediaType": type, "digest": .string("sha256:\(hash)"), "size": .count(size)]
    }
    return [
      "schemaVersion": 2, "mediaType": "application/vnd.docker.distribution.manifest.v2+json",
      "config": layer(
        "application/vnd.docker.container.image.v1+json", Self.configurationHash, UInt64(Self.configuration.count)),
      "layers": [layer("application/vnd.ollama.image.model", file.hash, file.byteCount)],
      "ggufFile": ["rfilename": .string(file.path)],
    ]
  }
}

extension JSON {
  package static func count(_ number: some BinaryInteger) -> JSON { .integer(Int64(clamping: number)) }
}
