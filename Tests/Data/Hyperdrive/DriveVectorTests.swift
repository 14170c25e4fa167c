import CompactEncoding
import Hypercore
import HypercoreCrypto
import Hyperdrive
import JSON
import TestSupport
import Testing

/// Every drive of the vector file: all blocks of both logs, and what is read afterwards.
@Suite struct DriveVectorTests {
  static func scripts() throws -> [JSON] { try Vectors.load("06-hyperdrive").list("drives") }

  @Test func logsHaveTheSameBlocks() throws {
    let scripts = try Self.scripts()
    #expect(!scripts.isEmpty)
    for script in scripts {
      let name = try script.text("name")
      let made = try DriveScript(script)
      #expect(try made.drive.key == script.fixed32("key"), "\(name)")
      #expect(try made.drive.contents().key == script.fixed32("contentKey"), "\(name)")
      for (step, after) in zip(try script.list("steps"), try script.list("after")) {
        try run(step, made, after, name)
        #expect(made.drive.log.length == after[0]?.unsigned, "\(name) \(step)")
        #expect(try made.drive.contents().length == after[1]?.unsigned, "\(name) \(step)")
      }
      try check(made.drive.log, script.at("db"), name)
      try check(made.drive.contents(), script.at("blobs"), name)
      #expect(try made.drive.version == script.number("version"), "\(name)")
      try checkEntries(made.drive, script, name)
    }
  }

  private func run(_ step: JSON, _ made: DriveScript, _ after: JSON, _ name: String) throws {
    guard after[2]?.string == nil else {
      #expect(throws: (any Error).self, "\(name) \(step)") { try made.run(step) }
      return
    }
    guard let expected = after[2] else { return _ = try made.run(step) }
    let steps = try made.run(step) ?? []
    let found = steps.map { step -> JSON in
      [
        .string(step.kind.rawValue), .string("\(step.path)"), .integer(Int64(step.removedByteCount)),
        .integer(Int64(step.addedByteCount)),
      ]
    }
    #expect(try found == expected.list("ops"), "\(name)")
  }

  private func check(_ log: Hypercore, _ expected: JSON, _ name: String) throws {
    #expect(try log.discoveryKey == expected.fixed32("discoveryKey"), "\(name)")
    #expect(try log.manifest?.encoded() == expected.hex("manifest"), "\(name)")
    #expect(try log.isCompat == expected.flag("compat"), "\(name)")
    let head = try log.head()
    #expect(try head.length == expected.number("length") && head.fork == expected.number("fork"), "\(name)")
    #expect(try head.rootHash == expected.fixed32("treeHash"), "\(name)")
    let signature = try expected.at("signature")
    #expect(try head.signature == (signature.isNull ? nil : signature.hex()), "\(name)")
    for (index, block) in try expected.list("blocks").enumerated() {
      #expect(try isEqual(log.storedBlock(UInt64(index)) ?? [], block), "\(name), block \(index)")
    }
  }

  private func checkEntries(_ drive: Drive, _ script: JSON, _ name: String) throws {
    let found = try drive.files().collect()
    let expected = try script.list("entries")
    #expect(found.count == expected.count, "\(name)")
    for (file, entry) in zip(found, expected) { #expect(isSame(file, entry), "\(name) \(file.path)") }
  }

  private func isSame(_ file: DriveFile, _ expected: JSON) -> Bool {
    let (entry, value) = (file.entry, expected[2] ?? .null)
    let blob = value["blob"]
    return file.sequence == expected[0]?.unsigned && file.path.description == expected[1]?.string
      && entry.isExecutable == value["executable"]?.bool && entry.link == value["linkname"]?.string
      && entry.metadata == value["metadata"] && entry.blob?.blockOffset == blob?["blockOffset"]?.unsigned
      && entry.blob?.byteOffset == blob?["byteOffset"]?.unsigned
      && entry.blob?.blockLength == blob?["blockLength"]?.unsigned
      && entry.blob?.byteLength == blob?["byteLength"]?.unsigned
      && (entry.blob?.isBlockMap ?? false) == (blob?["blockMap"]?.bool ?? false)
  }

  @Test func filesAreFoundAndRead() throws {
    for script in try Self.scripts() {
      let name = try script.text("name")
      let made = try DriveScript(script)
      for (step, after) in zip(try script.list("steps"), try script.list("after")) where after[2]?.string == nil {
        try made.run(step)
      }
      for folder in try script.list("folders") { try checkFolder(made.drive, folder, name) }
      for listing in script["ignore"]?.array ?? [] { try checkIgnoring(made.drive, listing, name) }
      for version in script["versions"]?.array ?? [] { try checkVersion(made.drive, version, name) }
      for diff in script["diffs"]?.array ?? [] { try checkDifferences(made.drive, diff, name) }
      for read in script["reads"]?.array ?? [] { try checkRead(made.drive, read, name) }
      for follow in script["follow"]?.array ?? [] { try checkLink(made.drive, follow, name) }
    }
  }

  private func checkFolder(_ drive: Drive, _ expected: JSON, _ name: String) throws {
    guard let folder = try? DrivePath(expected.text("folder")) else {
      #expect(expected["list"]?["error"] != nil, "\(name)")
      return
    }
    let files = try drive.files(in: folder).collect().map(\.path)
    #expect(try files.map { .string("\($0)") } == expected.list("list"), "\(name) \(folder)")
    let members = try drive.members(of: folder)
    let names = members.map { String(decoding: $0.name, as: UTF8.self) }
    #expect(members.count == Set(files.map { $0.parts[folder.parts.count] }).count, "\(name) \(folder)")
    #expect(members.filter { $0.file != nil }.count == files.count { $0.parts.count == folder.parts.count + 1 })
    // The reference names `foo` twice around `foo-bar`, and leaves out the file `cut0` beside the folder `cut`.
    let theirs = Set(try expected.list("readdir").compactMap(\.string))
    #expect(theirs.isSubset(of: names), "\(name) \(folder)")
    let folders = Set(members.filter(\.isFolder).map { String(decoding: $0.name, as: UTF8.self) })
    let omitted = names.filter { !theirs.contains($0) }
    #expect(omitted.allSatisfy { $0.last == "0" && folders.contains(String($0.dropLast())) }, "\(name) \(omitted)")
    // In a shallow list, the first file of a folder stands for it.
    let shallow = Set(try expected.list("shallow").compactMap(\.string))
    for (member, text) in zip(members, names) where text.last != "0" || !folders.contains(String(text.dropLast())) {
      let first = try #require(files.first { $0.parts[folder.parts.count].elementsEqual(member.name) })
      #expect(shallow.contains("\(first)"), "\(name) \(first)")
    }
  }

  private func checkIgnoring(_ drive: Drive, _ expected: JSON, _ name: String) throws {
    let ignored = try expected["ignore"]?.array?.compactMap(\.string) ?? [expected.text("ignore")]
    let files = try drive.files(in: DrivePath(expected.text("folder")), ignoring: ignored.map { try DrivePath($0) })
    #expect(try files.map { .string("\($0.path)") } == expected.list("list"), "\(name) \(ignored)")
  }

  private func checkVersion(_ drive: Drive, _ expected: JSON, _ name: String) throws {
    let version = try drive.checkout(expected.number("version"))
    let files = try version.files().collect().map { file -> JSON in
      [.integer(Int64(file.sequence)), .string("\(file.path)")]
    }
    #expect(try files == expected.list("entries"), "\(name)")
    #expect(try version.contentLength() == expected.number("blobsLength"), "\(name)")
    #expect(!version.isWritable)
  }

  private func checkDifferences(_ drive: Drive, _ expected: JSON, _ name: String) throws {
    func number(_ file: DriveFile?) -> JSON { file.map { .integer(Int64($0.sequence)) } ?? .null }
    let folder = try DrivePath(expected.text("folder"))
    let changes = try drive.changes(since: expected.number("version"), in: folder).map { change -> JSON in
      [.string("\(change.path)"), number(change.now), number(change.then)]
    }
    #expect(try changes == expected.list("diff"), "\(name)")
  }

  private func checkRead(_ drive: Drive, _ expected: JSON, _ name: String) throws {
    let path = try DrivePath(expected.text("path"))
    let stream = try expected.at("stream")
    guard let file = try drive.file(path) else {
      #expect(stream["error"] != nil, "\(name) \(path)")
      return
    }
    guard let content = try file.content else {
      #expect(try stream.text("bytes").isEmpty && expected.at("get").isNull, "\(name) \(path)")
      return
    }
    let size = try content.byteCount()
    let range = expected["range"] ?? .null
    let start = range["start"]?.unsigned ?? 0
    let end = range["length"]?.unsigned.map { start + $0 } ?? range["end"]?.unsigned.map { $0 + 1 } ?? size
    var reader = try content.reader(start..<end)
    var blocks: [[UInt8]] = []
    while let block = try reader.next() { blocks.append(block) }
    let bytes = Array(blocks.joined())
    #expect(UInt64(bytes.count) == min(end, size) - min(start, size), "\(name) \(path)")
    // The reference reads on into the next file, or waits for it, and cannot read an empty file made of pieces.
    guard end <= size || file.entry.blob?.isBlockMap == true, stream["error"] == nil else { return }
    #expect(try isEqual(bytes, stream.at("bytes")), "\(name) \(path)")
    let sizes = blocks.map(\.count).filter { $0 > 0 }.map { JSON.integer(Int64($0)) }
    if let expected = stream["chunks"]?.array { #expect(sizes == expected.filter { $0 != 0 }, "\(name) \(path)") }
    if let whole = expected["get"] { #expect(try isEqual(content.bytes(), whole), "\(name) \(path)") }
  }

  private func checkLink(_ drive: Drive, _ expected: JSON, _ name: String) throws {
    let path = try DrivePath(#require(expected[0]?.string))
    if expected[1]?["error"] != nil {
      #expect(throws: DriveError.self) { try drive.file(following: path, [.link]) }
    } else {
      #expect(try drive.file(following: path, [.link])?.sequence == expected[1]?[0]?.unsigned, "\(name) \(path)")
    }
  }
}
