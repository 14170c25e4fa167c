/// Reads the frames of a backup. Errors name the part that is damaged.
final class PartReader {
  /// The name of the current part, for error messages.
  var part = "the manifest"
  private let frames: FrameReader

  init(_ frames: FrameReader) { self.frames = frames }

  /// The number of archive bytes that were read.
  var offset: UInt64 { frames.offset }

  func damaged(_ detail: String) -> BackupError { error(frames.damaged(detail)) }

  /// Fills `buffer`, and returns the number of bytes. It is smaller than the buffer only at the end of the archive.
  func read(into buffer: UnsafeMutableRawBufferPointer) throws -> Int { try told { try frames.read(into: buffer) } }

  func skipFrame() throws { try told { try frames.skipFrame() } }

  func expectEnd() throws { try told { try frames.expectEnd() } }

  private func told<R>(_ body: () throws -> R) throws -> R {
    do { return try body() } catch let failure as FrameError { throw error(failure) }
  }

  private func error(_ failure: FrameError) -> BackupError {
    switch failure {
    case .notCompressed: .notABackup(detail: "\(failure)")
    case .damaged(let offset, let detail): .damaged(offset: offset, part: part, detail: detail)
    case .truncated(let offset): .truncated(offset: offset, part: part)
    }
  }
}
