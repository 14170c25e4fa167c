import ByteCoding
import Hypercore

/// The state that all sessions on a view share: its contents and its updates.
final class ViewCore {
  weak var base: ClassicAutobase?
  let apply: ApplyFunction
  /// The layout for empty outputs.
  let format: NodeFormat
  let unwraps: Bool

  var state = ViewState()
  var status = ViewStatus()
  /// The number of truncations.
  var fork: UInt64 = 0
  /// Increases whenever blocks may have been replaced.
  var epoch: UInt64 = 0
  /// Outputs that the last update could not read.
  var unreadable: [UnreadableOutput] = []
  /// The newest entry of the batch that is being applied.
  var applying: CausalNode?
  var isUpdating = false
  /// Whether another update was requested during the current one.
  var wantsAnother = false
  /// The inputs and outputs that the last complete update used.
  var basis: Basis?
  /// The state of the local output when the view last matched it.
  var stored: Basis.Position?
  /// The encoded form of the blocks that are only in memory, as far as they were read.
  let tail = TailBlocks()
  private var sessions: [WeakView] = []

  init(base: ClassicAutobase, format: NodeFormat, unwraps: Bool, apply: @escaping ApplyFunction) {
    self.base = base
    self.format = format
    self.unwraps = unwraps
    self.apply = apply
    if let local = base.localOutput { try? open(local) }
  }

  /// Loads the contents of the local output.
  func open(_ local: any CausalLog) throws {
    let output = try OutputLog(key: local.key, log: local)
    state = ViewState(trunk: output, trunkLength: local.length)
    stored = Basis.Position(local)
  }

  func append(_ values: [[UInt8]]) throws {
    guard let applying else { throw ViewError.appendOutsideApply }
    var node = OutputNode(change: applying.node.key, clock: applying.clock, value: [])
    for value in values {
      node.value = value
      state.nodes.append(node)
    }
  }

  /// The keys of the inputs, in the order in which blocks list them.
  var order: [Fixed32] { base?.inputs.map(\.key) ?? [] }

  /// The block at `index` as it is stored in an output.
  func block(at index: UInt64) throws -> [UInt8] {
    if index < state.trunkLength, let trunk = state.trunk { return try trunk.block(at: index) }
    return try tail.block(at: index, of: state, format: format, order: order)
  }

  /// Records that readable blocks were replaced, or may have been.
  func replaceBlocks(isTruncation: Bool) {
    if isTruncation { fork += 1 }
    epoch += 1
    tail.removeAll()
  }

  // MARK: Sessions

  private struct WeakView { weak var view: LinearizedView? }

  /// Sends events to a session for as long as it exists.
  func add(_ session: LinearizedView) {
    sessions.removeAll { $0.view == nil || $0.view === session }
    sessions.append(WeakView(view: session))
  }

  func emit(_ event: SessionEvent) {
    for session in sessions { session.view?.onEvent?(event) }
  }
}
