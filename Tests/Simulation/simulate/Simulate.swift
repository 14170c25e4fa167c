import SimulationKit

#if canImport(Glibc)
import Glibc
#endif

/// Runs simulated clusters. Called by scripts/simulate, which says what the options are.
@main enum Simulate {
  static func main() {
    var options = Options()
    do { try options.parse(Array(CommandLine.arguments.dropFirst())) } catch {
      say("simulate: error: \(error.text)\n")
      exit(2)
    }
    var failures = 0
    for seed in options.seeds where !run(seed, options) { failures += 1 }
    if failures > 0 { say("simulate: \(failures) of \(options.seeds.count) seeds failed\n") }
    exit(failures == 0 ? 0 : 1)
  }

  private static func run(_ seed: UInt64, _ options: Options) -> Bool {
    var settings = options.settings
    settings.seed = seed
    let (world, live) = make(options.kind, settings)
    if options.isTraced { world.onEvent = { say($0 + "\n") } }
    do {
      let report = try live()
      print("seed \(seed): \(report)")
      fflush(nil)
      return true
    } catch {
      print("seed \(seed): FAILED: \(error)")
      fflush(nil)
      say("The newest events:\n" + world.recentEvents.map { "  \($0)\n" }.joined())
      let arguments = options.kind.map { "\($0) --seed \(seed) --minutes \(settings.minutes)" } ?? settings.arguments
      say("Repeat it with: scripts/simulate \(arguments) --trace\n")
      return false
    }
  }

  private static func make(_ kind: String?, _ settings: WorldSettings) -> (World, run: () throws -> String) {
    switch kind {
    case "--steady":
      let steady = SteadyWorld(seed: settings.seed, minutes: settings.minutes)
      return (steady.world, steady.run)
    case "--mixed":
      let mixed = MixedWorld(seed: settings.seed)
      return (mixed.world, mixed.run)
    case "--repairs":
      let repairs = RepairWorld(seed: settings.seed)
      return (repairs.world, { try repairs.run() })
    default:
      let world = World(settings)
      return (world, { try world.run().description })
    }
  }

  private static func say(_ text: String) {
    var bytes = Array(text.utf8)[...]
    while !bytes.isEmpty {
      let written = bytes.withUnsafeBytes { write(2, $0.baseAddress, $0.count) }
      guard written > 0 else { return }
      bytes.removeFirst(written)
    }
  }
}
