import Glibc
import HypercoreArchive
import ToolKit

/// Reads the bytes of an archive from the first to the last.
final class ArchiveInput {
  private let descriptor: Int32
  private let name: String
  private let closes: Bool
  /// Whether reading may have to wait for a writer.
  let isPipe: Bool

  /// Opens the file at `path`; `-` is standard input.
  init(_ path: String) throws(ToolError) {
    try OutputGuard.willRead(path)
    if path == "-" { Messages.awaitTyping() }
    let descriptor = path == "-" ? 0 : open(path, O_RDONLY | O_CLOEXEC)
    if descriptor < 0 { throw .system("cannot open \(path)", errno) }
    var status = stat()
    if fstat(descriptor, &status) != 0 { throw .system("cannot read \(path)", errno) }
    self.descriptor = descriptor
    name = path == "-" ? "standard input" : path
    closes = path != "-"
    isPipe = status.st_mode & S_IFMT != S_IFREG
  }

  private init(spool: Int32) {
    descriptor = spool
    name = "a temporary file"
    closes = true
    isPipe = false
  }

  deinit { if closes { close(descriptor) } }

  /// Reads the available bytes into a buffer, and returns their number; 0 at the end.
  func read(into buffer: UnsafeMutableRawBufferPointer) throws(ToolError) -> Int {
    try System.receive(descriptor, name) { Glibc.read(descriptor, buffer.baseAddress, buffer.count) }
  }

  func reader() throws -> ArchiveReader { try ArchiveReader { try self.read(into: $0) } }

  /// Copies the input to an unnamed temporary file, so that the store is not locked while a slow sender writes. The
  /// file disappears when the process ends.
  ///
  /// - Parameter folder: where to make the file.
  func spooled(in folder: String) throws(ToolError) -> ArchiveInput {
    let spool = try Self.unnamedFile(in: folder)
    let input = ArchiveInput(spool: spool)
    let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: 1 << 18, alignment: 16)
    defer { buffer.deallocate() }
    let output = Output(descriptor: spool, name: "a temporary file in \(folder)")
    while true {
      let count = try read(into: buffer)
      if count == 0 { break }
      try output.write(UnsafeRawBufferPointer(rebasing: buffer[..<count]))
    }
    try output.flush()
    if lseek(spool, 0, SEEK_SET) != 0 { throw .system("cannot read a temporary file in \(folder)", errno) }
    return input
  }

  private static func unnamedFile(in folder: String) throws(ToolError) -> Int32 {
    // `O_TMPFILE` of Linux, which Swift's import of the C library lacks. Where the file system refuses it, make a named
    // file and unlink it at once.
    let descriptor = open(folder, O_RDWR | O_CLOEXEC | 0o20_000_000 | O_DIRECTORY, 0o600)
    if descriptor >= 0 { return descriptor }
    let path = "\(folder)/.import.\(getpid())"
    let named = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
    if named < 0 { throw .system("cannot create a file in \(folder)", errno) }
    unlink(path)
    return named
  }
}
