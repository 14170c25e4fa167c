import Basics
import ByteCoding
import Corestore
import Glibc
import HypercoreCrypto

/// Carries ``StageNote``s between the stages of a store.
///
/// A stage keeps its note in the file that it locks, after 16 bytes with its process id: `hash (32) ‖ buffer note`. It
/// overwrites the note in place, and then wakes the others as a commit does. The notes are not part of the database:
/// they need neither its write lock nor a sync, and are valid only while their writer runs.
package final class StageNotes {
  /// A question to the peers about what they wait for, or the answer to it.
  package struct Survey: Equatable {
    /// When the question was asked.
    package let time: UInt64
    package let answer: [UInt8]

    package init(time: UInt64, answer: [UInt8]) {
      self.time = time
      self.answer = answer
    }
  }

  package let stage: NodeStage
  package var survey = Survey(time: 0, answer: []) { didSet { write(written ?? StageNote()) } }
  let directory: String
  private let lock: NodeLock
  private var written: StageNote?

  private static let offset = 16

  /// Seconds since boot, by the monotonic clock, which all stages share.
  static var uptime: UInt64 { SystemClock.monotonic.milliseconds / 1_000 }

  /// Makes this process a stage of the node of a store.
  ///
  /// - Throws: as ``NodeLock/init(directory:)``.
  package init(_ stage: NodeStage, directory: String) throws(RegistryNodeError) {
    self.stage = stage
    self.directory = directory
    lock = try NodeLock(directory: directory, stage: stage)
  }

  /// Writes the note of this stage. After a failure, the next call tries again.
  func write(_ note: StageNote) {
    var note = note
    (note.survey, note.lastStepTime) = (survey, Self.uptime)
    guard note != written else { return }
    let body = note.encoded()
    let bytes = Writer.bytes {
      $0.fixed32(Blake2b.hash([body]))
      $0.buffer(body)
    }
    guard pwrite(lock.descriptor, bytes, bytes.count, off_t(Self.offset)) == bytes.count else { return }
    // Do not wake the other stages for frequent, minor changes: peers claim a longer system view after most puts, and
    // callers come and go. The stages read the notes once a second anyway.
    var withMinorChanges = written
    withMinorChanges?.peerState.system = note.peerState.system
    withMinorChanges?.connectionCount = note.connectionCount
    withMinorChanges?.lastStepTime = note.lastStepTime
    if withMinorChanges != note { StoreWatcher.wakeAll(in: directory) }
    written = note
  }

  package func survey(of other: NodeStage) -> Survey? { read(other)?.survey }

  func read(_ other: NodeStage) -> StageNote? { Self.read(other, in: directory) }

  /// The note of a stage; nil while it does not run.
  static func read(_ stage: NodeStage, in directory: String) -> StageNote? {
    NodeLock.whileHeld(stage.path(in: directory)) { descriptor in
      // A read may overlap with a write. The hash shows that.
      for _ in 0..<100 {
        let count = Int(lseek(descriptor, 0, SEEK_END)) - offset
        guard count > 0 else { break }
        var bytes = [UInt8](repeating: 0, count: min(count, 16 << 20))
        _ = pread(descriptor, &bytes, bytes.count, off_t(offset))
        if let note = decode(bytes, of: stage) { return note }
        sched_yield()
      }
      return StageNote()
    }
  }

  private static func decode(_ bytes: [UInt8], of stage: NodeStage) -> StageNote? {
    var reader = Reader(bytes.span.bytes)
    guard let hash = try? reader.fixed32(), let body = try? reader.buffer(), hash == Blake2b.hash([body]) else {
      return nil
    }
    if let note = try? StageNote(decoding: body) { return note }
    // Notes only grow, so a whole note that ends too early is from an old release. Heartbeats show only the release of `peers`.
    let text = "a restart of the stage \(stage.rawValue), which runs a release before \(OldestRelease.version)"
    return StageNote(waits: [NodeWait(.oldRelease, text)])
  }
}
