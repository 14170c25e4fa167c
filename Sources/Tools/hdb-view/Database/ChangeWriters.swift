import Autobase
import ByteCoding
import Hyperbee
import Hypercore
import HypercoreCrypto

/// Tells whose operation has made a block of a view. The view itself does not.
protocol ChangeWriters {
  /// The key of the writer's log; nil when it is not known here.
  func writer(ofBlock index: UInt64) throws -> Fixed32?
  /// The names of the writers' nodes.
  func names() throws -> [Fixed32: String]
}

/// Reads the writers from the system view of a base. After each atomic batch, that notes the length of the view, and the
/// batch's last log entry as its newest head.
final class SystemWriters: ChangeWriters {
  private struct State {
    var viewLength: UInt64 = 0
    var writer: Fixed32?
  }

  private static let infoKey: [UInt8] = [0, 0] + "info".utf8

  private let system: Hyperbee
  private let readNames: () -> [Fixed32: String]
  private lazy var knownNames = readNames()
  /// The length of the system view at which the last search ended. Changes are read one after the other.
  private var place: UInt64 = 1

  init(system: any ReadableLog, names: @escaping () -> [Fixed32: String]) {
    self.system = Hyperbee(system)
    readNames = names
  }

  func names() -> [Fixed32: String] { knownNames }

  func writer(ofBlock index: UInt64) throws -> Fixed32? {
    let end = system.log.length
    func has(_ length: UInt64) throws -> Bool { try state(at: length).viewLength > index }
    do {
      var (low, high, step) = (min(place, end), min(place, end), UInt64(1))
      while high < end, try !has(high) { (low, high, step) = (high, min(high + step, end), step * 2) }
      while low > 0, try has(low) { (low, high, step) = (low - min(step, low), low, step * 2) }
      while high - low > 1 {
        let middle = low + (high - low) / 2
        if try has(middle) { high = middle } else { low = middle }
      }
      place = high
      let found = try state(at: high)
      return found.viewLength > index ? found.writer : nil
    } catch LogError.blockNotAvailable {
      // A node that has continued from a signed state fetches the earlier blocks later.
      place = end
      return nil
    }
  }

  /// The last state within the first blocks of the system view.
  private func state(at length: UInt64) throws -> State {
    for sequence in (1..<max(length, 1)).reversed() {
      let entry = try system.get(sequence: sequence)
      guard entry.key == Self.infoKey, let value = entry.value else { continue }
      let info = try SystemInfo(decoding: value)
      return State(viewLength: info.views.first?.length ?? 0, writer: info.heads.last?.key)
    }
    return State()
  }
}
