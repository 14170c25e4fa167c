import Glibc
import TestSupport

extension Command {
  /// Moments that are spread evenly over the time that this command takes here. Runs it once to find out.
  func moments(_ count: Int) throws -> [Duration] {
    let time = try ContinuousClock().measure {
      let result = try run()
      if result.status != 0 { throw CommandError("\(program): \(result.messages)") }
    }
    return (0..<count).map { time * $0 / count }
  }

  /// Starts the command and kills it after this time, unless it has ended by then.
  func runKilled(after time: Duration) throws {
    let process = try start()
    usleep(UInt32(time / .microseconds(1)))
    process.signal(SIGKILL)
    _ = try process.finish()
  }
}
