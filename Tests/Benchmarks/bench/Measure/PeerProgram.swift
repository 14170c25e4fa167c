import Glibc

/// Another implementation, measured beside ours in the same run.
///
/// `HYPERTOOLS_BENCH_PEER` names a program. It is started with the name of a row, an empty directory, and the word `cpu`
/// when processor time counts. It prepares, and prints `ready`; or it ends, because it does not know the row. Then it
/// answers each line of its input, the seconds of a round, with the operations done and the seconds taken.
final class PeerProgram {
  static var path: String? { getenv("HYPERTOOLS_BENCH_PEER").map { String(cString: $0) } }

  private let program: Program
  private let input: UnsafeMutablePointer<FILE>
  private let output: UnsafeMutablePointer<FILE>

  /// Nil when the program does not know the row.
  init?(_ path: String, row: String, directory: String) throws {
    var toPeer: [Int32] = [0, 0]
    var fromPeer: [Int32] = [0, 0]
    guard pipe(&toPeer) == 0, pipe(&fromPeer) == 0, let input = fdopen(toPeer[1], "w"),
      let output = fdopen(fromPeer[0], "r")
    else { throw BenchError("no pipe to \(path): \(String(cString: strerror(errno)))") }
    for descriptor in toPeer + fromPeer { _ = fcntl(descriptor, F_SETFD, FD_CLOEXEC) }
    (self.input, self.output) = (input, output)
    mkdir(directory, 0o755)
    program = try Program(
      path, [row, directory] + (measuresProcessorTime ? ["cpu"] : []), input: "/proc/self/fd/\(toPeer[0])",
      output: "/proc/self/fd/\(fromPeer[1])")
    close(toPeer[0])
    close(fromPeer[1])
    guard line() == "ready" else { return nil }
  }

  deinit {
    fclose(input)
    fclose(output)
    program.wait()
  }

  private func line() -> String? {
    var bytes = [CChar](repeating: 0, count: 256)
    guard fgets(&bytes, Int32(bytes.count), output) != nil else { return nil }
    let text = bytes.prefix { $0 != 0 && $0 != 10 }.map { UInt8(bitPattern: $0) }
    return String(decoding: text, as: UTF8.self)
  }

  /// Runs one round.
  func run(for budget: Double) throws -> Sample {
    fputs("\(budget)\n", input)
    fflush(input)
    let numbers = line()?.split(separator: " ").compactMap { Double($0) } ?? []
    guard numbers.count == 2 else { throw BenchError("the peer's program has ended") }
    return Sample(operations: numbers[0], seconds: numbers[1])
  }
}
