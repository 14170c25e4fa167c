import JSON
import Registry
import RegistryNode

/// Reads the counter `total` of a ``SteadyWorld``, which only grows. So a fresh read must show at least as much as every signed
/// state of any node before it.
final class SteadyReader {
  /// How long the fresh reads took that were answered, in microseconds.
  private(set) var times: [UInt64] = []
  private(set) var violation: Violation?
  /// What a caller has heard to be signed. After a power cut, no running node may show that.
  var least: Int64 = 0
  private unowned let world: World

  init(_ world: World) { self.world = world }

  static func call(_ consistency: Consistency) -> RegistryService.Call {
    RegistryService.Call(
      right: .read, method: CallOptions(consistency).method("get-counter"), value: (["name": "total"] as JSON).utf8())
  }

  static func value(_ answer: RequestScheduler.Answer?) -> Int64? {
    (try? JSON(parsing: answer?.get() ?? []))?["value"]?.integer
  }

  var highestSignedValue: Int64 {
    world.nodes.compactMap { Self.value($0.process?.service.respond(to: [Self.call(.signed)])[0]) }.max() ?? 0
  }

  func read(at node: SimulatedNode) {
    let (start, least) = (world.scheduler.now, max(least, highestSignedValue))
    node.post("is asked for a fresh read", isRoutine: true) { [unowned self] process in
      process.ask(Self.call(.fresh)) { [unowned self] answer in
        guard let value = Self.value(answer) else { return }
        times.append(world.scheduler.now - start)
        if value < least {
          violation = Violation("a fresh read at \(node.name) shows \(value), and \(least) was signed")
        }
      }
    }
  }
}
