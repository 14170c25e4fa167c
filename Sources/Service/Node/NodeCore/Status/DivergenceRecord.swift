import Autobase
package import ByteCoding
import Hypercore
package import HypercoreCrypto

/// Whether a node has found its own view to diverge from the signed one. The record is stored beside the node's log, so
/// that it survives a restart, and all processes on the store see it.
package struct DivergenceRecord: Equatable {
  package enum State: Equatable {
    case sound
    /// The node has fast-forwarded over these blocks of the system view, and has yet to replay their operations.
    case unchecked(Range<UInt64>)
    /// From this log entry, the node computed different blocks than a quorum has signed.
    case differs(at: Checkout)
  }

  package var state = State.sound
  /// A hash of the programs with which the node diverged, or computed the unsigned part of the view.
  package var fingerprint = Fixed32()

  package var parting: Checkout? { if case .differs(let entry) = state { entry } else { nil } }
}

extension DivergenceRecord: CompactCodable {
  package func encode(into writer: inout Writer) {
    writer.fixed32(fingerprint)
    switch state {
    case .sound: writer.uint(0)
    case .unchecked(let range): for number in [1, range.lowerBound, range.upperBound] { writer.uint(number) }
    case .differs(let entry):
      writer.uint(2)
      writer.value(entry)
    }
  }

  package init(from reader: inout Reader) throws(DecodingError) {
    fingerprint = try reader.fixed32()
    switch try reader.uint() {
    case 1:
      let (start, end) = (try reader.uint(), try reader.uint())
      state = .unchecked(start..<max(start, end))
    case 2: state = .differs(at: try reader.value())
    default: break
    }
  }
}

extension RegistryNode {
  private static let viewRecordKey = "hypertools/view-record"

  package func divergenceRecord() throws -> DivergenceRecord {
    try base.local?.userData(Self.viewRecordKey).flatMap { try? DivergenceRecord(decoding: $0) } ?? DivergenceRecord()
  }

  package func save(_ record: DivergenceRecord) throws {
    try base.local?.setUserData(Self.viewRecordKey, record.encoded())
  }
}
