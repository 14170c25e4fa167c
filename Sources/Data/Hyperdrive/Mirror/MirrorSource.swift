public import Hypercore
public import JSON

/// Files that can be copied into a drive: another drive, or a folder on a disk.
public protocol MirrorSource {
  /// The files in a folder, at any depth, in the order of their paths.
  func sourceFiles(in folder: DrivePath) throws -> [SourceFile]
  /// The file at a path; nil when there is none.
  func sourceFile(_ path: DrivePath) throws -> SourceFile?
}

/// A file or link to copy.
public struct SourceFile {
  /// Where it is in the source, and will be in the drive.
  public var path: DrivePath
  /// Whether the file may be run.
  public var isExecutable: Bool
  /// Where a link leads; nil for a file.
  public var link: String?
  /// The writer's value; nil when the source cannot have any.
  public var metadata: JSON?
  /// The block that wrote this file's entry in the target, if the source knows that the content has not changed since.
  public var knownSequence: UInt64?
  /// The size; nil for a link, and for an entry without content.
  public var byteCount: UInt64?
  /// The file on this machine that has the content, if it can stay there.
  public var file: BlockFile?
  /// Begins to read the content. The function returns the next block; nil at the end.
  public var open: () throws -> () throws -> [UInt8]?

  /// Makes a file.
  public init(
    path: DrivePath, isExecutable: Bool = false, link: String? = nil, metadata: JSON? = nil,
    knownSequence: UInt64? = nil, byteCount: UInt64?, file: BlockFile? = nil,
    open: @escaping () throws -> () throws -> [UInt8]?
  ) {
    self.path = path
    self.isExecutable = isExecutable
    self.link = link
    self.metadata = metadata
    self.knownSequence = knownSequence
    self.byteCount = byteCount
    self.file = file
    self.open = open
  }
}

extension Drive: MirrorSource {
  public func sourceFiles(in folder: DrivePath) throws -> [SourceFile] { try files(in: folder).collect().map(source) }

  public func sourceFile(_ path: DrivePath) throws -> SourceFile? { try file(path).map(source) }

  private func source(_ file: DriveFile) throws -> SourceFile {
    let content = try file.content
    return SourceFile(
      path: file.path, isExecutable: file.entry.isExecutable, link: file.entry.link, metadata: file.entry.metadata,
      byteCount: try content?.byteCount(),
      open: {
        // A file that is cut short by a missing block would leave its first part in the copy.
        guard try content?.isStored() ?? true else { throw DriveError.contentMissing(file.path) }
        var reader = try content?.reader()
        return { try reader?.next() }
      })
  }
}
