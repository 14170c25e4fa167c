import ByteCoding
import Definitions
import HubProtocol
import HypercoreCrypto
import ModelCard

extension FuzzTarget {
  /// What the clients of a model hub send.
  static let hub = FuzzTarget(
    "hub",
    "paths, names and ranges of a model hub's requests, commits, xorbs with their LZ4 frames, shards and model cards",
    shapes: [
      Shape("path") { bytes in
        let words = String(decoding: bytes, as: UTF8.self).split(separator: "/").map(String.init)
        let routes = HubRoute.meanings(words.first ?? "", Array(words.dropFirst()))
        for case .model(let name, _) in routes where HubName.isValid(name) {
          try require(name.utf8.allSatisfy { 0x2d...0x7a ~= $0 }, "the name \(name) is valid")
        }
        return routes.isEmpty ? .refused : .accepted
      },
      Shape("range") { bytes in
        let size = UInt64(bytes.first ?? 0)
        guard case .part(let range) = ByteRange(String(decoding: bytes.dropFirst(), as: UTF8.self), byteCount: size)
        else {
          return .refused
        }
        try require(!range.isEmpty && range.upperBound <= size, "\(range) is no part of \(size) bytes")
        return .accepted
      },
      Shape("commit") { bytes in
        var commit = Commit()
        let old = ["a", "b/c"].map { ModelVersion.File(path: $0, kind: .plain, byteCount: 1, hash: Fixed32()) }
        let files: [ModelVersion.File]
        do {
          try commit.read(bytes, keep: SHA256.hash)
          try commit.end(keep: SHA256.hash)
          files = try commit.apply(to: old) { _ in 1 }
        } catch is HubError { return .refused }
        for file in files {
          let parts = file.path.utf8.split(separator: 0x2f, omittingEmptySubsequences: false)
          try require(parts.allSatisfy { $0.contains { $0 != 0x2e } || $0.count > 2 }, "\(file.path) leads elsewhere")
          try require(
            !files.contains { $0.path.utf8.starts(with: "\(file.path)/".utf8) }, "\(file.path) is a folder too")
        }
        return .accepted
      },
      Shape("xorb") { bytes in
        var xorb = Xorb()
        let decoder = ChunkDecoder()
        do {
          for half in [bytes[..<(bytes.count / 2)], bytes[(bytes.count / 2)...]] {
            try half.withUnsafeBytes { try xorb.read($0) }
          }
          try xorb.checkEnd()
          for chunk in xorb.chunks {
            let stored = bytes[Int(chunk.offset)..<Int(chunk.offset + chunk.storedByteCount)]
            try require(try decoder.decode(chunk, Array(stored)).count == chunk.byteCount, "a chunk has another size")
          }
        } catch is HubError { return .refused }
        return .accepted
      },
      Shape("shard") { bytes in
        guard let shard = try? Shard(bytes) else { return .refused }
        try require(shard.files.allSatisfy { $0.pieces.allSatisfy { !$0.chunks.isEmpty } }, "a range is empty")
        return .accepted
      },
      Shape("card") { bytes in
        try checkCard(Array(ModelCard.html(bytes).utf8))
        return .accepted
      },
    ], vectors: [])
}
