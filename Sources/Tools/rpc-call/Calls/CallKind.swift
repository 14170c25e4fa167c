import RegistryCalls

/// What the calls of one run have in common.
struct CallKind: Sendable {
  enum Effect {
    case reads
    /// The call may change something, as any method of another service may.
    case mayWrite
    /// A write of a database, whose reply is empty or a ticket.
    case mayBeRefusedLater
  }

  /// The method that is sent.
  let method: String
  let effect: Effect
  /// Whether it is known to be a method of a database whose answer depends on the records.
  var isAboutRecords = false
}

extension CallKind {
  /// The calls of a method of which only the name is known.
  init(_ method: String) {
    let reads = method == DatabaseMethod.describe.name || RegistryMethod.named(method)?.need == .read
    let isAboutEntries = RegistryMethod.named(method) != nil && NodeMethod(rawValue: method) == nil
    self.init(method: method, effect: reads ? .reads : .mayWrite, isAboutRecords: isAboutEntries)
  }
}
