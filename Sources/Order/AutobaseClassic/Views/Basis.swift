import ByteCoding
import Hypercore

/// The inputs and outputs that an update used. While they are unchanged, the next update has nothing to do.
struct Basis: Equatable {
  /// A state of a log.
  struct Position: Equatable {
    var key: Fixed32
    var length: UInt64
    var fork: UInt64

    init(_ log: any CausalLog) {
      key = log.key
      length = log.length
      fork = log.fork
    }
  }

  /// The newest entries of the inputs.
  var clock: CausalClock
  /// The local output, or all remote outputs when there is none.
  var outputs: [Position]
  var isLocal: Bool
}
