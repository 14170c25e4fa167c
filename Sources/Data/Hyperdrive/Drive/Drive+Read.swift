import Hyperbee
import IndexEncoder

/// A file or link of a drive, as one version has it.
public struct DriveFile {
  /// The block that wrote the entry.
  public let sequence: UInt64
  /// Where it is.
  public let path: DrivePath
  /// What is stored under the path.
  public let entry: DriveEntry
  private let drive: Drive

  init(_ found: Hyperbee.Entry, in drive: Drive) throws {
    sequence = found.sequence
    path = DrivePath(unchecked: found.key)
    entry = try DriveEntry(decoding: found.value ?? [], at: path)
    self.drive = drive
  }

  /// The content; nil for a link, and for an entry without content.
  public var content: Content? {
    get throws {
      guard entry.link == nil, let blob = entry.blob else { return nil }
      return Content(blob, of: path, in: try drive.contents())
    }
  }
}

extension Drive {
  /// The file or link at a path; nil when there is none.
  ///
  /// - Throws: ``DriveError/nothingKnown``; `LogError.blockNotAvailable` when a block on the way is not stored.
  public func file(_ path: DrivePath) throws -> DriveFile? {
    guard path != .root else { throw DriveError.notAFile }
    return try knownBee().get(path.bytes).map { try DriveFile($0, in: self) }
  }

  /// The files and links in a folder, at any depth, in the order of their paths.
  public func files(in folder: DrivePath = .root) throws -> DriveFiles {
    DriveFiles(try knownBee().range(folder.members), in: self)
  }

  /// The files and links whose paths come after this one.
  public func files(after path: DrivePath) throws -> DriveFiles {
    var range = DrivePath.root.members
    if path != .root { (range.gt, range.gte) = (path.bytes, nil) }
    return DriveFiles(try knownBee().range(range), in: self)
  }

  /// Where a link leads when it stands in a path.
  public enum LinkBase: Sendable {
    /// From the folder that has the link, as on disks.
    case folder
    /// From the link itself, as in JavaScript programs. So `c` in `/a/b` leads to `/a/b/c`.
    case link
  }

  /// The file at a path, or where the links there lead; nil when there is none.
  ///
  /// - Parameter bases: how links are read, best first.
  /// - Throws: ``DriveError/tooManyLinks(_:)``, ``DriveError/aboveRoot(_:)``.
  public func file(following path: DrivePath, _ bases: [LinkBase] = [.folder, .link]) throws -> DriveFile? {
    var tried: Set<DrivePath> = []
    return try follow(path, bases, after: [], &tried)
  }

  /// - Parameters:
  ///   - links: the links that lead here.
  ///   - tried: what need not be looked up again, so that links to links do not multiply.
  private func follow(
    _ path: DrivePath, _ bases: [LinkBase], after links: [DrivePath], _ tried: inout Set<DrivePath>
  ) throws -> DriveFile? {
    guard links.count <= 16, !links.contains(path) else { throw DriveError.tooManyLinks(links.first ?? path) }
    guard path != .root, tried.insert(path).inserted, let file = try file(path) else { return nil }
    guard let link = file.entry.link else { return file }
    var failure: DriveError?
    for base in bases {
      do {
        let target = try DrivePath(link, in: base == .folder ? path.folder : path)
        if let found = try follow(target, bases, after: links + [path], &tried) { return found }
      } catch let error as DriveError {
        failure = failure ?? error
      }
    }
    if let failure { throw failure }
    return nil
  }
}

extension DrivePath {
  /// The paths below a folder: the character after the slash is `0`.
  var members: KeyRange { KeyRange(gt: bytes + [UInt8(ascii: "/")], lt: bytes + [UInt8(ascii: "0")]) }
}

/// Files in the order of their paths.
public struct DriveFiles {
  private var entries: RangeIterator
  private let drive: Drive

  init(_ entries: RangeIterator, in drive: Drive) {
    self.entries = entries
    self.drive = drive
  }

  /// Returns the next file; nil at the end.
  public mutating func next() throws -> DriveFile? { try entries.next().map { try DriveFile($0, in: drive) } }

  /// Returns all remaining files.
  public consuming func collect() throws -> [DriveFile] {
    var files: [DriveFile] = []
    while let file = try next() { files.append(file) }
    return files
  }
}
