import Glibc
import Pipelines
import ToolKit

/// Reads requests from standard input on a separate thread, so that waiting for input does not delay answers.
enum InputThread {
  /// Starts reading, and posts the requests and the end of the input to the mailbox.
  ///
  /// - Parameter keepsGoing: whether to pass invalid requests on as problems, instead of ending the input.
  static func start(
    _ coding: MethodCoding, keepsGoing: Bool, _ mailbox: Mailbox<CallRunner.Event>
  ) throws(ToolError) {
    try start {
      var requests: [CallRequest] = []
      var weight = 0
      func deliver() {
        guard !requests.isEmpty else { return }
        mailbox.post(.requests(requests, weight: weight), weight: weight)
        requests = []
        weight = 0
      }
      do throws(ToolError) {
        var reader = try Self.requests(coding)
        var encoder = BatchEncoder(coding)
        while let item = try reader.next() {
          let request = encoder.request(item)
          if let problem = request.problem, !keepsGoing {
            throw ToolError(
              .usage, "\(problem)",
              hint: "--keep-going sends the others, --check checks them all and sends none")
          }
          weight += request.body.count + 256
          requests.append(request)
          if requests.count >= 64 || weight >= 1 << 16 || !reader.isReady { deliver() }
        }
        deliver()
        mailbox.post(.inputEnded(nil))
      } catch {
        deliver()
        mailbox.post(.inputEnded(error))
      }
    }
  }

  static func requests(_ coding: MethodCoding) throws(ToolError) -> RequestReader {
    let fields = coding.requestFields
    let lines = try RecordReader(path: "-", framing: .textLines, limit: 2 * MethodCoding.maximumBodySize)
    return RequestReader(LineSource(lines), fields: fields, takesArrays: fields == nil)
  }

  private static func start(_ body: @escaping @Sendable () -> Void) throws(ToolError) {
    do throws(WorkerThreadError) { try WorkerThread.detach(body) } catch {
      throw .system("cannot start a thread", error.code)
    }
  }

  /// The number of remaining lines if standard input is a file; nil when it cannot be known.
  static func lineCount() -> UInt64? {
    var status = stat()
    guard fstat(0, &status) == 0, status.st_mode & S_IFMT == S_IFREG else { return nil }
    var offset = lseek(0, 0, SEEK_CUR)
    guard offset >= 0 else { return nil }
    var buffer = [UInt8](repeating: 0, count: 1 << 18)
    var lines: UInt64 = 0
    var last: UInt8 = 0x0a
    while true {
      let count = pread(0, &buffer, buffer.count, offset)
      guard count > 0 else { return count == 0 ? lines + (last == 0x0a ? 0 : 1) : nil }
      for byte in buffer[..<count] where byte == 0x0a { lines += 1 }
      last = buffer[count - 1]
      offset += count
    }
  }
}
