import CompactEncoding
import Glibc
import JSON
import TestSupport
import Testing

@testable import RecordStream
@testable import ToolKit

@Suite struct OutputTests {
  @Test func foreignTextCannotControlTheTerminal() {
    #expect(SafeText.message("plain text, ünï\tcode\n") == "plain text, ünï\tcode\n")
    #expect(SafeText.message("a\u{1b}[31mb\r\u{7f}\u{9b}\u{202e}") == "a\\u{1b}[31mb\\u{d}\\u{7f}\\u{9b}\\u{202e}")
  }

  /// Characters that control a terminal, are invisible, or change the writing direction, with their escapes.
  @Test func terminalTextIsEscapedAsInJSON() throws {
    #expect(SafeText.terminal("plain, ünï 日本\tcode\r\n") == "plain, ünï 日本\tcode\r\n")
    #expect(SafeText.terminal("true\rfalse") == "true\\u000dfalse")
    let scalars: [Unicode.Scalar] = [
      "\u{0}", "\u{8}", "\u{1b}", "\u{7f}", "\u{80}", "\u{9b}", "\u{9f}", "\u{ad}", "\u{61c}", "\u{200b}", "\u{200d}",
      "\u{200e}", "\u{2028}", "\u{202a}", "\u{202e}", "\u{2060}", "\u{2066}", "\u{2069}", "\u{feff}", "\u{e0041}",
    ]
    for scalar in scalars {
      let text = "a\(Character(scalar))b"
      let spelled = SafeText.terminal(text)
      #expect(spelled.utf8.allSatisfy { (32..<127).contains($0) }, "\(scalar.value)")
      #expect(try JSON(parsing: "\"\(spelled)\"") == .string(text))
      // A line of JSON stays the same value.
      let value: JSON = [text: .string(text)]
      #expect(try JSON(parsing: SafeText.terminal(value.text())) == value)
    }
  }

  @Test func cellsStayOnOneLine() throws {
    #expect(SafeText.line("a\nb\t\u{1b}[2J") == "a\\nb\\t\\u{1b}[2J")
    let text = try written { output in
      var table = Table(("NAME", .left), ("LENGTH", .right))
      table.add("a\nfake  12", "7")
      try table.write(to: output)
    }
    #expect(text == "NAME         LENGTH\na\\nfake  12       7\n")
  }

  @Test func longTablesAreWrittenInParts() throws {
    let filler = String(repeating: "x", count: 100_000)
    func text(isInParts: Bool) throws -> String {
      try written { output in
        var table = Table(("", .right), ("NAME", .left), ("VALUE", .left))
        if isInParts { table.widen(0, toFit: "100") }
        for number in 1...100 {
          table.add("\(number)", number == 1 ? "the widest" : "a", filler)
          if isInParts { try table.writeIfLarge(to: output) }
        }
        try table.write(to: output)
      }
    }
    let isSame = try text(isInParts: true) == text(isInParts: false)
    #expect(isSame)
  }

  /// What an output writes into a file.
  private func written(_ body: (Output) throws -> Void) throws -> String {
    let folder = TemporaryDirectory()
    let file = try AtomicFile(folder.file("output"))
    try body(file.output)
    try file.commit()
    return String(decoding: try readFile(folder.file("output")), as: UTF8.self)
  }

  /// A file gets what a terminal does not.
  @Test func onlyTerminalTextIsEscaped() throws {
    let foreign = "a\u{9b}2J\u{202e}b"
    let body: (Output) throws -> Void = { output in
      try output.line(foreign)
      try output.line(["name": .string(foreign)])
      try output.write(foreign + "\n")
      try output.writeData(Array("c\u{202e}\n".utf8))
      let stream = try StreamWriter(output)
      var core = StreamCore(core: Fixed32(), length: 0)
      core.name = foreign
      try stream.write(.core(core))
      try stream.flush()
      try output.title(foreign)
      try output.flush()
    }
    let plain = try written(body)
    #expect(plain.components(of: foreign) == 5 && plain.contains("c\u{202e}\n"))
    let terminal = try PseudoTerminal()
    let output = Output(descriptor: terminal.line, name: "the terminal")
    #expect(output.isTerminal)
    try body(output)
    let shown = terminal.read()
    #expect(shown.components(of: "a\\u009b2J\\u202eb") == 5 && shown.contains("c\\u202e"))
    #expect(!shown.unicodeScalars.contains { (127..<160).contains($0.value) || $0 == "\u{202e}" })
    // With `force`, the bytes are written unchanged.
    try output.writeData([0x1b, 0x41], force: true)
    try output.flush()
    #expect(terminal.read().utf8.elementsEqual([0x1b, 0x41]))
  }

  @Test func binaryDataIsRecognized() {
    #expect(Terminal.isText(Array("line\ttab\r\nünï 🙂".utf8)))
    for bytes: [UInt8] in [[0], [0x1b], [0x7f], [0xff], [0xc2, 0x9b], [0xe2, 0x82]] { #expect(!Terminal.isText(bytes)) }
  }

  @Test func tablesAlignTheirColumns() throws {
    let folder = TemporaryDirectory()
    let file = try AtomicFile(folder.file("table"))
    var table = Table(("NAME", .left), ("LENGTH", .right), ("KEY", .left))
    table.add("a", "7", "x")
    table.add("longer", "12345678", "yy")
    try table.write(to: file.output)
    try file.commit()
    #expect(
      String(decoding: try readFile(folder.file("table")), as: UTF8.self)
        == "NAME      LENGTH  KEY\na              7  x\nlonger  12345678  yy\n")
  }

  @Test func filesAppearWholeOrNotAtAll() throws {
    let folder = TemporaryDirectory()
    do {
      let file = try AtomicFile(folder.file("dropped"))
      try file.output.write("half")
      try file.output.flush()
    }
    #expect(access(folder.file("dropped"), F_OK) != 0)
    let file = try AtomicFile(folder.file("whole"), mode: 0o600)
    try file.output.write("all")
    #expect(access(folder.file("whole"), F_OK) != 0)
    try file.commit()
    #expect(try readFile(folder.file("whole")) == Array("all".utf8))
    var information = stat()
    #expect(stat(folder.file("whole"), &information) == 0)
    #expect(information.st_mode & 0o777 == 0o600)
    let error = #expect(throws: ToolError.self) { _ = try AtomicFile(folder.file("whole"), replacing: false).path }
    #expect(error?.status == .refused)
  }

  @Test func linksAreFollowedAndDevicesAreWrittenTo() throws {
    let folder = TemporaryDirectory()
    // A link to a file that is not there yet, by way of another one.
    #expect(symlink("second", folder.file("first")) == 0)
    #expect(symlink(folder.file("target"), folder.file("second")) == 0)
    for text in ["new", "replaced"] {
      let file = try AtomicFile(folder.file("first"))
      try file.output.write(text)
      try file.commit()
      #expect(try readFile(folder.file("target")) == Array(text.utf8))
    }
    var information = stat()
    #expect(lstat(folder.file("first"), &information) == 0 && information.st_mode & S_IFMT == S_IFLNK)

    #expect(mkfifo(folder.file("pipe"), 0o600) == 0)
    let reading = open(folder.file("pipe"), O_RDONLY | O_NONBLOCK)
    defer { close(reading) }
    let file = try AtomicFile(folder.file("pipe"))
    #expect(file.temporaryPath == nil)
    try file.output.write("through")
    try file.commit()
    var buffer = [UInt8](repeating: 0, count: 64)
    #expect(read(reading, &buffer, buffer.count) == 7)
    #expect(buffer.starts(with: "through".utf8))
    #expect(stat(folder.file("pipe"), &information) == 0 && information.st_mode & S_IFMT == S_IFIFO)

    #expect(throws: ToolError.self) { _ = try AtomicFile(folder.file(".")).path }
    #expect(symlink("circle", folder.file("circle")) == 0)
    #expect(throws: ToolError.self) { _ = try AtomicFile(folder.file("circle")).path }
  }

  @Test func progressShowsShareAndRate() {
    #expect(
      Progress.text("load", done: 50, total: 100, milliseconds: 1000)
        == "load [############------------] 50/100, 50/s, 1 s left")
    #expect(
      Progress.text("load", done: 50, total: 100, remark: .running("2 peers"), milliseconds: 1000)
        == "load [########--------] 50/100, 50/s, 1 s left, 2 peers")
    #expect(
      Progress.text("load", done: 50, total: 100, remark: .stalled("waits for a peer"), milliseconds: 1000)
        == "load 50/100, waits for a peer")
    #expect(Progress.text("load", done: 7, total: nil, milliseconds: 1000) == "load 7, 7/s")
    #expect(Progress.text("load", done: 9, total: 5, milliseconds: 0).hasPrefix("load [########################] 9/5"))
  }
}

/// A terminal without a screen.
private final class PseudoTerminal {
  /// The end that programs write to.
  let line: Int32
  private let screen: Int32

  /// `TIOCSPTLCK` and `TIOCGPTN`, which the module map leaves out.
  private static let (setLock, getNumber) = (UInt(0x4004_5431), UInt(0x8004_5430))

  init() throws {
    screen = open("/dev/ptmx", O_RDWR | O_NOCTTY | O_CLOEXEC)
    var lock: Int32 = 0
    var number: Int32 = 0
    guard screen >= 0, ioctl(screen, Self.setLock, &lock) == 0, ioctl(screen, Self.getNumber, &number) == 0 else {
      throw CommandError("there is no terminal: error \(errno)")
    }
    line = open("/dev/pts/\(number)", O_RDWR | O_NOCTTY | O_CLOEXEC)
  }

  deinit {
    close(line)
    close(screen)
  }

  /// What was written since the last time.
  func read() -> String {
    // The system hands it over in pieces, and later than it was written, so a mark shows its end.
    let mark = Array("<end>".utf8)
    #expect(write(line, mark, mark.count) == mark.count)
    var all: [UInt8] = []
    var bytes = [UInt8](repeating: 0, count: 65_536)
    var state = pollfd(fd: screen, events: Int16(POLLIN), revents: 0)
    while !all.suffix(mark.count).elementsEqual(mark), poll(&state, 1, 120_000) > 0 {
      let count = Glibc.read(screen, &bytes, bytes.count)
      guard count > 0 else { break }
      all += bytes[..<count]
    }
    return String(decoding: all.dropLast(mark.count), as: UTF8.self)
  }
}

extension String {
  /// How often a text occurs.
  fileprivate func components(of text: String) -> Int {
    var rest = utf8[...]
    var count = 0
    while !rest.isEmpty {
      if rest.starts(with: text.utf8) { count += 1 }
      rest.removeFirst()
    }
    return count
  }
}
