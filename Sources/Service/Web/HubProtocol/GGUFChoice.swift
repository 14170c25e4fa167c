package import ByteCoding
package import Definitions
import HypercoreCrypto
package import JSON

/// The files of a version that Ollama or llama.cpp gets for what its user has typed after the colon.
package struct GGUFChoice {
  /// What Ollama fetches beside the files.
  package static let configuration = Array(#"{"model_format":"gguf"}"#.utf8)
  package static let configurationHash = SHA256.hash(configuration)

  package static let settingPaths = ["template", "system", "params"]

  private let weights: ModelVersion.File
  private let projector: ModelVersion.File?
  /// The files in which an author gives Ollama its settings.
  private let settings: [ModelVersion.File]

  /// - Parameters:
  ///   - choice: whole words of the path of a GGUF file, or `latest`.
  ///   - takesParts: whether the client finds the other parts of a split model by itself.
  package init(_ choice: String, among files: [ModelVersion.File], takesParts: Bool) throws(HubError) {
    let all = files.filter { $0.path.lowercased().hasSuffix(".gguf") }
    let (projectors, models) = (all.filter(\.isProjector), all.filter { !$0.isProjector })
    // A model that the client cannot take is refused, rather than replaced by one of its helpers.
    let ranks = (0..<4).map { rank in
      models.filter { ($0.isHelper ? 2 : 0) + (takesParts || !$0.isPart ? 0 : 1) == rank }
    }
    func choose(_ ranks: [[ModelVersion.File]]) -> ModelVersion.File? {
      let named = ranks.compactMap { Self.best($0, for: choice == "latest" ? "q4_k_m" : choice) }.first
      return named ?? (choice == "latest" ? ranks.joined().first : nil)
    }
    let found = choose(Array(ranks[..<2])) ?? choose(Array(ranks[2...]))
    guard let found else {
      let others = models.prefix(8).map(\.path).joined(separator: ", ")
      throw HubError(
        404,
        "the model has no GGUF file"
          + (models.isEmpty ? "" : " whose path contains the word \(choice); the model has \(others)"))
    }
    guard takesParts || !found.isPart else {
      throw .bad(
        "\(found.path) is one part of a split GGUF file, and Ollama cannot pull split "
          + "files; join the parts with `llama-gguf-split --merge`")
    }
    let (near, taken) = (projectors.filter { $0.folder == found.folder }, Set(ranks[..<2].joined().map(\.folder)))
    let candidates =
      near.isEmpty ? projectors.filter { found.folder.starts(with: $0.folder) || !taken.contains($0.folder) } : near
    projector = Self.best(candidates, for: choice) ?? Self.best(candidates, for: "f16") ?? candidates.first
    (weights, settings) = (found, files.filter { Self.settingPaths.contains($0.path) })
  }

  /// The shortest path with these words; among parts, the first.
  private static func best(_ files: [ModelVersion.File], for choice: String) -> ModelVersion.File? {
    let words = Array(choice.lowercased().utf8)
    func isOfWord(_ byte: UInt8) -> Bool { 48...57 ~= byte || 97...122 ~= byte }
    return files.filter { file in
      let path = Array(file.path.lowercased().utf8)
      return path.indices.contains { start in
        guard path[start...].starts(with: words), start == 0 || !isOfWord(path[start - 1]) else { return false }
        let rest = path[(start + words.count)...]
        guard rest.first == UInt8(ascii: "_") else { return rest.first.map(isOfWord) != true }
        // The name of a quantization goes on with such a short word: Q4_K is not Q4_K_M.
        return rest.dropFirst().prefix(while: isOfWord).count > 3
      }
    }.min { $0.path.utf8.count < $1.path.utf8.count }
  }

  package var manifest: JSON {
    func layer(_ type: String, _ hash: Fixed32, _ size: UInt64) -> JSON {
      ["mediaType": .string("application/vnd.\(type)"), "digest": .string("sha256:\(hash)"), "size": .count(size)]
    }
    let files =
      [("model", weights)] + [projector].compactMap { $0.map { ("projector", $0) } } + settings.map { ($0.path, $0) }
    var object = JSONObject()
    (object["schemaVersion"], object["mediaType"]) = (2, "application/vnd.docker.distribution.manifest.v2+json")
    object["config"] = layer("docker.container.image.v1+json", Self.configurationHash, UInt64(Self.configuration.count))
    object["layers"] = .array(files.map { layer("ollama.image.\($0)", $1.hash, $1.byteCount) })
    for (name, file) in [("ggufFile", weights), ("mmprojFile", projector)] {
      if let file { object[name] = .object(JSONObject([("rfilename", .string(file.path))])) }
    }
    return .object(object)
  }
}

extension ModelVersion.File {
  fileprivate var isProjector: Bool { path.lowercased().contains("mmproj") }

  fileprivate var folder: [Substring] { path.split(separator: "/").dropLast() }

  private var words: [Substring] {
    (path.lowercased().split(separator: "/").last ?? "").split { "-._".contains($0) }
  }

  /// Whether it is likely an adapter, a draft model or the statistics for a quantization.
  fileprivate var isHelper: Bool {
    path.lowercased().split { "-._/".contains($0) }.contains {
      ["lora", "adapter", "mtp", "draft", "imatrix"].contains($0)
    }
  }

  /// Whether its name has words like `00001-of-00003`.
  fileprivate var isPart: Bool {
    let words = words
    return words.indices.dropFirst().dropLast().contains { index in
      words[index] == "of" && words[index + 1] != "00001"
        && [words[index - 1], words[index + 1]].allSatisfy { $0.count == 5 && UInt($0) != nil }
    }
  }
}
