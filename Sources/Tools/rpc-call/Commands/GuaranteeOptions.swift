import ArgumentParser
import RegistryCalls
import ToolKit

/// The options that say what a call must guarantee.
struct GuaranteeOptions: ParsableArguments {
  @Option(
    name: .customLong("wait"),
    help: ArgumentHelp("When a write is done: auto (default), stored or signed.", valueName: "kind"),
    completion: .list(WriteWait.all.map(\.description)), transform: WriteWait.init(named:))
  var wait: WriteWait?

  @Flag(name: .customLong("wait-signed"), help: "Wait for signatures even without a majority, like --wait signed.")
  var hasWaitSigned = false

  var waitsUntilSigned: Bool { hasWaitSigned || wait == .signed }

  @Option(
    name: .customLong("consistency"),
    help: ArgumentHelp("The consistency of a read: current (default), local, signed or fresh.", valueName: "kind"),
    completion: .list(Consistency.all.map(\.description)), transform: Consistency.init(named:))
  var consistency: Consistency?

  @Flag(
    name: .customLong("once"),
    help: "Make the write idempotent: it applies once, even if it is retried at another server.")
  var isOnce = false

  @Option(
    name: .customLong("idempotency-key"),
    help: ArgumentHelp("Apply the write only once, even if the command is run again with this key.", valueName: "text"))
  var key: String?

  func validate(_ method: String) throws {
    if key?.isEmpty == true { throw ValidationError("--idempotency-key must not be empty") }
    if hasWaitSigned, let wait, wait != .signed {
      throw ValidationError("--wait-signed cannot be combined with --wait \(wait)")
    }
    if consistency != nil, waitsUntilSigned {
      throw ValidationError("--wait-signed cannot be combined with --consistency")
    }
    if consistency != nil, RegistryMethod.writes(method) {
      throw ValidationError("--consistency is for reads; for a write, use --wait")
    }
    if isOnce || key != nil, !RegistryMethod.writes(method) {
      throw ValidationError("--once and --idempotency-key can be used only with writes")
    }
  }

  var once: OnceKey { key != nil || isOnce ? OnceKey(key) : .unasked }

  /// What applies to calls about records, by the command line and the settings.
  ///
  /// - Parameter needsOutcome: whether the user has asked for what only a signed write can tell.
  func defaults(_ settings: Settings, needsOutcome: Bool) throws(ToolError) -> CallDefaults {
    var defaults = CallDefaults()
    let setting = try settings.value(.wait, parse: WriteWait.init(named:))
    if let wait = wait ?? setting, wait != .stored || !needsOutcome { defaults.wait = wait }
    if let consistency = try settings.value(.consistency, parse: Consistency.init(named:)) {
      defaults.consistency = consistency
    }
    return defaults
  }
}
