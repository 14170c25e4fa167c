import Glibc
import JSON
import TestSupport
import Testing

@Suite struct HcLogTests {
  @Test(arguments: [["-0"], ["--length-prefixed"]])
  func recordsOfAnySizeAreRestored(framing: [String]) throws {
    var generator = SeededGenerator(seed: 3)
    let records = [0, 1, 0xfc, 0xfd, 0x1000, 0x10001].map { count in
      generator.bytes(count).map { framing == ["-0"] && $0 == 0 ? 1 : $0 }
    }
    let input: [UInt8] =
      if framing == ["-0"] {
        records.flatMap { $0 + [0] }
      } else {
        records.flatMap { record -> [UInt8] in
          let count = record.count
          let prefix: [UInt8] =
            switch count {
            case ...0xfc: [UInt8(count)]
            case ...0xffff: [0xfd, UInt8(count & 255), UInt8(count >> 8)]
            default: [0xfe, UInt8(count & 255), UInt8(count >> 8 & 255), UInt8(count >> 16), 0]
            }
          return prefix + record
        }
      }
    let store = try Store.withLog([])
    #expect(try store.run("hc-log", ["append", "events"] + framing, input: input).status == 0)
    #expect(try store.run("hc-log", ["cat", "events"] + framing).output == input)
    #expect(try store.log("verify").status == 0)
  }

  @Test func acknowledgedBlocksSurviveAKill() throws {
    let store = try Store.withLog([])
    let writer = try store.command("hc-log", ["append", "events", "--acks", "--batch", "1"]).start()
    try writer.send(Array((0..<5000).map { "record \($0)\n" }.joined().utf8))
    try writer.wait { output, _ in output.split(separator: "\n").count > 20 }
    writer.signal(SIGKILL)
    let result = try writer.finish()
    #expect(result.status == 128 + SIGKILL)
    let acknowledged = try #require(result.lines.last.flatMap { Int($0) })
    let lines = try store.log("cat", "events").lines
    #expect(lines.count >= acknowledged)
    #expect(lines == lines.indices.map { "record \($0)" })
    #expect(try store.log("verify").status == 0)
  }

  @Test(arguments: [("--json", "6f6e65", SIGTERM), ("--frames", "one", SIGINT)])
  func interruptedStreamIsComplete(form: String, block: String, signal: Int32) throws {
    let store = try Store.withLog(["one"])
    let reader = try store.command("hc-log", ["cat", "-f", form, "events"]).start()
    try reader.wait { output, _ in output.contains(block) }
    reader.signal(signal)
    let stream = try reader.finish()
    #expect(stream.status == 128 + signal)
    let lines = try store.log("stream", input: stream.output)
    #expect(lines.status == 0, "\(lines.messages)")
    #expect(lines.records.map { $0["type"]?.string } == ["core", "block", "end"])
  }
}
