public import ByteCoding
internal import Hypercore

/// An archive that is open for reading at any position. Opening it reads and checks the index and the heads. Blocks are
/// checked when they are read.
public struct ArchiveFile {
  public let logs: [ArchivedLog]

  /// Opens the archive in a file.
  ///
  /// - Throws: ``ArchiveError``.
  public init(path: String) throws { try self.init(FileSource(path: path)) }

  /// Opens the archive in a source.
  ///
  /// - Throws: ``ArchiveError``, and errors of the source.
  public init(_ source: any ArchiveSource) throws {
    let file = try SectionFile(source)
    try ArchiveReader.check(header: file.content(of: 0, part: "the header"))
    let last = file.count - 1
    let index: ArchiveIndex = try Self.decode(file, last, part: "the index")
    guard index.sectionCount == last else {
      throw ArchiveError.damaged(
        offset: file.offset(of: last), part: "the index", detail: "it does not match the sections of the file")
    }
    var frame = 1
    var logs: [ArchivedLog] = []
    for (number, log) in index.logs.enumerated() {
      let part = "the head of log \(number + 1)"
      let head: ArchivedHead = try Self.decode(file, frame, part: part)
      let length = head.tree.length
      let isSound = head.isComplete ? log.holdsAll(length) : log.end <= length
      let objection = isSound ? head.objection : "the index does not match the log's blocks"
      if let objection {
        throw ArchiveError.damaged(offset: file.offset(of: frame), part: part, detail: objection)
      }
      logs.append(ArchivedLog(head, in: file, number: number, sections: log.sections, firstFrame: frame + 1))
      frame += 1 + log.sections.count
    }
    self.logs = logs
  }

  /// The log with a key; nil when the archive does not contain it.
  public func log(key: Fixed32) -> ArchivedLog? { logs.first { $0.key == key } }

  private static func decode<T: CompactDecodable>(_ file: SectionFile, _ frame: Int, part: String) throws -> T {
    let content = try file.content(of: frame, part: part)
    do { return try T(decoding: content) } catch {
      throw ArchiveError.damaged(offset: file.offset(of: frame), part: part, detail: "\(error)")
    }
  }
}
