import Hyperbee
import Hypercore
import IndexEncoder

/// A direct member of a folder. A file and a folder can have the same name.
public struct FolderMember {
  /// The bytes of the name.
  public let name: [UInt8]
  /// The file or link of that name, if there is one.
  public let file: DriveFile?
  /// Whether other files are below that name.
  public let isFolder: Bool
}

extension Drive {
  /// The direct members of a folder, in the order of their names.
  public func members(of folder: DrivePath = .root) throws -> [FolderMember] {
    let bee = try knownBee()
    var members: [FolderMember] = []
    var range = folder.members
    let start = folder.bytes.count + 1
    while let found = try bee.peek(range) {
      let rest = found.key[start...]
      let name = rest.prefix { $0 != UInt8(ascii: "/") }
      let path = folder.appending(name)
      if name.count == rest.count {
        let isFolder = try bee.peek(path.members) != nil
        members.append(FolderMember(name: Array(name), file: try DriveFile(found, in: self), isFolder: isFolder))
        range.gt = found.key
      } else {
        // A file of the same name was found before, with its folder.
        if try bee.get(path.bytes) == nil { members.append(FolderMember(name: Array(name), file: nil, isFolder: true)) }
        (range.gt, range.gte) = (nil, path.members.lt)
      }
    }
    return members.sorted { $0.name.lexicographicallyPrecedes($1.name) }
  }

  /// The files below a folder, without those that are at or below one of the ignored paths.
  public func files(in folder: DrivePath = .root, ignoring ignored: [DrivePath]) throws -> [DriveFile] {
    try files(in: folder).collect().filter { file in !ignored.contains { file.path == $0 || file.path.isBelow($0) } }
  }

  /// A path that differs between two versions.
  public struct Change {
    /// The path.
    public let path: DrivePath
    /// The file in this version; nil when it has none.
    public let now: DriveFile?
    /// The file in the other version; nil when it has none.
    public let then: DriveFile?
  }

  /// What differs in a folder between this version and another one. A file that was written again with the same content
  /// is among it.
  public func changes(since version: UInt64, in folder: DrivePath = .root) throws -> [Change] {
    let earlier = try checkout(version)
    var differences = try knownBee().diff(earlier.bee, range: folder.members)
    var changes: [Change] = []
    while let next = try differences.next() {
      let now = try next.left.map { try DriveFile($0, in: self) }
      let then = try next.right.map { try DriveFile($0, in: earlier) }
      if let path = now?.path ?? then?.path { changes.append(Change(path: path, now: now, then: then)) }
    }
    return changes
  }

  /// The number of blocks of contents that the files of this version need at most.
  public func contentLength() throws -> UInt64 {
    var (files, length) = (try files(), UInt64(0))
    while let file = try files.next() { length = max(length, file.entry.blob?.blocks.upperBound ?? 0) }
    return length
  }

  /// The blocks of contents that no file of this version needs.
  ///
  /// - Throws: `LogError` while blocks of a file's list of pieces are missing.
  public func unusedBlocks() throws -> [Range<UInt64>] {
    var (files, used) = (try files(), [Range<UInt64>]())
    while let file = try files.next() { used += try file.content?.blocks() ?? [] }
    return used.gaps(upTo: try contents().length)
  }
}

extension [Range<UInt64>] {
  /// The blocks of a log that are in none of these ranges, which may overlap.
  package func gaps(upTo length: UInt64) -> [Range<UInt64>] {
    var (gaps, end) = ([Range<UInt64>](), UInt64(0))
    for range in sorted(by: { $0.lowerBound < $1.lowerBound }) {
      if end < range.lowerBound { gaps.append(end..<range.lowerBound) }
      end = Swift.max(end, range.upperBound)
    }
    if end < length { gaps.append(end..<length) }
    return gaps
  }
}
