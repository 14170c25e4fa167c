import ArgumentParser
import RegistryCalls

/// The options that say what a call must guarantee.
struct GuaranteeOptions: ParsableArguments {
  @Flag(name: .customLong("wait-signed"), help: "Report a write as done only when it is final and signed.")
  var waitsUntilSigned = false

  @Option(
    name: .customLong("consistency"),
    help: ArgumentHelp("The consistency of a read: local (default), signed or fresh.", valueName: "kind"),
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
    if consistency != nil, waitsUntilSigned {
      throw ValidationError("--wait-signed cannot be combined with --consistency")
    }
    if consistency != nil, RegistryMethod.writes(method) {
      throw ValidationError("--consistency is for reads; for a write, use --wait-signed")
    }
    if isOnce || key != nil, !RegistryMethod.writes(method) {
      throw ValidationError("--once and --idempotency-key can be used only with writes")
    }
  }

  var once: OnceKey? { key != nil || isOnce ? OnceKey(key) : nil }
}
