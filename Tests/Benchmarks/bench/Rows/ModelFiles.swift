import CLimits
import Glibc

/// A folder of large files, and what `hc-drive` does with it.
final class ModelFiles {
  /// What a run took.
  struct Run {
    var sample: Sample
    /// The most memory that the program used, in MB.
    var megabytes: Double
  }

  private static let fileByteCount = 256 << 20
  private static let blockByteCount = 1 << 20

  let folder: String
  private let count: Int
  private let workspace: Workspace
  private let tool: String
  var gigabytes: Double { Double(count * Self.fileByteCount) / 1e9 }

  /// - Parameter megabytes: their size, unless BENCH_DRIVE_MB says otherwise.
  init(_ workspace: Workspace, megabytes: Int = 512) throws {
    count = max(1, (getenv("BENCH_DRIVE_MB").flatMap { Int(String(cString: $0)) } ?? megabytes) / 256)
    self.workspace = workspace
    tool = workspace.tools + "/hc-drive"
    // Without it, libsodium does not use the processor's vector instructions.
    _ = sodium_init()
    guard access(tool, X_OK) == 0 else { throw BenchError("\(tool) is not built") }
    folder = workspace.fresh("model")
    mkdir(folder, 0o755)
    var block = [UInt8](repeating: 0, count: Self.blockByteCount)
    for number in 0..<count {
      let descriptor = open(path(number), O_WRONLY | O_CREAT, 0o644)
      defer { close(descriptor) }
      for _ in 0..<Self.fileByteCount / block.count {
        randombytes_buf(&block, block.count)
        guard write(descriptor, block, block.count) == block.count else { throw BenchError("the disk is full") }
      }
      // Reading is measured, not what the disk still has to write.
      fsync(descriptor)
    }
  }

  private func path(_ number: Int) -> String { "\(folder)/weights-\(number)" }

  private func run(_ arguments: [String]) throws -> Run {
    let start = now()
    let program = try Program(tool, arguments)
    let megabytes = program.peakMegabytes()
    guard program.wait() == 0 else { throw BenchError("hc-drive \(arguments[0]) failed") }
    return Run(sample: Sample(operations: gigabytes, seconds: now() - start), megabytes: megabytes)
  }

  /// Makes a drive of the files in a new store.
  func importing(into store: String? = nil) throws -> Run {
    let store = store ?? workspace.fresh("store")
    _ = try Program(tool, ["create", "--store", store, "model"]).wait()
    return try run(["import", "--in-place", "--sync", "normal", "--store", store, folder, "model"])
  }

  /// Fetches the files into a new store and folder.
  func getting(from server: DriveServer) throws -> Run {
    let (store, output) = (workspace.fresh("copy"), workspace.fresh("output"))
    defer { workspace.drop(output) }
    return try run([
      "get", "--in-place", "--sync", "normal", "--store", store, "--peer", server.peer, server.key, "--output", output,
    ])
  }

  /// Reads and hashes the files with the C libraries alone. With `decrypting`, also decrypts as many bytes.
  func read(decrypting: Bool) -> Sample {
    var block = [UInt8](repeating: 0, count: Self.blockByteCount)
    var output = (UInt64(0), UInt64(0), UInt64(0), UInt64(0))
    let cipher = RawCipher(byteCount: block.count)
    let start = now()
    for number in 0..<count {
      let descriptor = open(path(number), O_RDONLY)
      while Glibc.read(descriptor, &block, block.count) > 0 {
        if decrypting { cipher.decrypt() }
        block.withUnsafeBytes { bytes in
          withUnsafeMutableBytes(of: &output) { RawHash.hash(bytes, into: $0.baseAddress!) }
        }
      }
      close(descriptor)
    }
    keep(output)
    return Sample(operations: gigabytes, seconds: now() - start)
  }
}

/// `hc-drive serve` with a drive of large files.
final class DriveServer {
  let key: String
  let peer: String
  private let program: RunningProgram
  private let files: ModelFiles

  init(_ workspace: Workspace, _ files: ModelFiles) throws {
    self.files = files
    let (tool, store, messages) = (
      workspace.tools + "/hc-drive", workspace.fresh("served"), workspace.fresh("messages")
    )
    _ = try files.importing(into: store)
    program = try RunningProgram(tool, ["serve", "--store", store, "--listen", "127.0.0.1:0"], errors: messages)
    try program.wait(until: "listening", in: messages)
    let words = try readText(messages).split(whereSeparator: \.isWhitespace)
    peer = String(words.drop { $0 != "listening" }.dropFirst().first ?? "")
    let info = workspace.fresh("info")
    _ = try Program(tool, ["info", "--store", store, "model"], output: info).wait()
    key = String(try readText(info).split(whereSeparator: \.isWhitespace).dropFirst().first ?? "")
  }
}

/// Decrypts the same bytes again and again, by libsodium alone.
private final class RawCipher {
  private var sealed: [UInt8]
  private var plain: [UInt8]
  private let key = [UInt8](repeating: 5, count: 32)
  private let nonce = [UInt8](repeating: 6, count: 24)

  init(byteCount: Int) {
    plain = [UInt8](repeating: 7, count: byteCount)
    sealed = [UInt8](repeating: 0, count: byteCount + 16)
    crypto_aead_xchacha20poly1305_ietf_encrypt(&sealed, nil, plain, UInt64(plain.count), nil, 0, nil, nonce, key)
  }

  func decrypt() {
    keep(
      crypto_aead_xchacha20poly1305_ietf_decrypt(&plain, nil, nil, sealed, UInt64(sealed.count), nil, 0, nonce, key))
  }
}
