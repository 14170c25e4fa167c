import JSON
import TestSupport
import Testing

/// Random damage to stores, proofs and streams.
@Suite struct BadInputTests {
  private let lines = (0..<300).map { "record number \($0)" }

  /// Reading a damaged file gives an error or, if the damage is elsewhere, the right answer.
  @Test func flippedBytesNeverGiveWrongData() throws {
    let store = try Store.withLog(lines)
    try store.sql("PRAGMA wal_checkpoint(TRUNCATE)")
    let whole = try readFile(store.database)
    let expected = try store.log("cat", "events").output
    var generator = SeededGenerator(seed: 19)
    for round in 0..<60 {
      var bytes = whole
      let index = Int.random(in: bytes.indices, using: &generator)
      bytes[index] ^= UInt8.random(in: 1...255, using: &generator)
      try store.folder.write("store/store.db", bytes)
      let verified = try store.log("verify")
      let read = try store.log("cat", "events")
      for result in [verified, read] {
        #expect([0, 1, 4, 6, 7].contains(result.status), "round \(round), byte \(index): \(result.messages)")
      }
      // What `verify` accepts must be readable as it was written, or not at all.
      if verified.status == 0, read.status == 0 { #expect(read.output == expected, "round \(round), byte \(index)") }
    }
  }

  /// Flips a byte anywhere in the file. A backup called verified must then hold the original data. Otherwise, the
  /// damaged store can still be saved with `--allow-damage`.
  @Test func flippedByteIsReportedOrHarmless() throws {
    let store = try Store.withLog((0..<200).map { "record number \($0)" })
    try store.sql("PRAGMA wal_checkpoint(TRUNCATE)")
    let whole = try readFile(store.database)
    let expected = try store.log("cat", "events").output
    var random = SeededGenerator(seed: 31)
    let file = store.folder.file("backup")
    for round in 0..<25 {
      var bytes = whole
      // Keep the first page, which holds the schema; without it nothing can be read.
      let index = Int.random(in: 4096..<bytes.count, using: &random)
      bytes[index] ^= UInt8.random(in: 1...255, using: &random)
      try store.folder.write("store/store.db", bytes)
      let result = try store.run("registry-admin", ["backup", file])
      let target = store.folder.file("restored \(round)")
      if result.status == 0 {
        #expect(try store.run("registry-admin", ["restore", "--store", target, file]).status == 0)
        #expect(try store.log("cat", "--store", target, "events").output == expected, "round \(round), byte \(index)")
      } else {
        #expect(result.status == 4, "round \(round), byte \(index): \(result.messages)")
        let saved = try store.run("registry-admin", ["backup", "--allow-damage", file])
        #expect(saved.status == 0, "round \(round), byte \(index): \(saved.messages)")
        let restored = try store.run("registry-admin", ["restore", "--allow-damage", "--store", target, file])
        #expect(restored.status == 0, "round \(round), byte \(index): \(restored.messages)")
      }
    }
  }

  @Test func tamperedProofsAreNeverAccepted() throws {
    let store = try Store.withLog(lines)
    let proof = try store.log("proof", "events", "123")
    let record = try JSON(parsing: proof.output)
    let hex = Array(try #require(record["proof"]?.string).utf8)
    let last = hex.count - 140
    var generator = SeededGenerator(seed: 23)
    for round in 0..<100 {
      var mangled = hex
      // Change every digit near the start of the manifest, since a check could ignore some of the fields there.
      let index = round < 20 ? last - 10 + round : Int.random(in: mangled.indices, using: &generator)
      mangled[index] = mangled[index] == UInt8(ascii: "0") ? UInt8(ascii: "1") : UInt8(ascii: "0")
      let text = "{\"proof\":\"\(String(decoding: mangled, as: UTF8.self))\"}\n"
      let result = try store.log("proof", "--check", input: Array(text.utf8))
      #expect(result.status == 4, "digit \(index): \(result.status) \(result.text)")
    }
  }

  @Test func damagedStreamsEndWithAKnownStatus() throws {
    let store = try Store.withLog((0..<40).map { "record \($0)" })
    let frames = try store.log("cat", "--frames", "events").output
    var generator = SeededGenerator(seed: 6)
    for _ in 0..<40 {
      var mangled = frames
      let index = Int.random(in: mangled.indices, using: &generator)
      mangled[index] ^= UInt8.random(in: 1...255, using: &generator)
      let result = try store.log("stream", input: mangled)
      #expect([0, 2, 4, 6].contains(result.status), "byte \(index): \(result.messages)")
    }
  }
}
