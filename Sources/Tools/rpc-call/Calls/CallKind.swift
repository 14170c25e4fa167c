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
  /// Whether it is known to be a method of a database whose answer depends on the records or the members.
  var isAboutRecords = false
  /// Gives the same bytes for requests that mean the same. A binary request has only one form.
  var meaning: @Sendable ([UInt8]) -> [UInt8] = { $0 }
  /// Whether the reply is printed as it comes, so that it must have no mark.
  var isRaw = false
  /// The consistency of a call that only prepares those of the user.
  var ownConsistency = Consistency.local

  /// Whether the calls wait for a majority unless the user says otherwise.
  var followsDefaults: Bool { isAboutRecords && !isRaw && !changesMembers && method != DatabaseMethod.describe.name }

  var changesMembers: Bool { RegistryMethod.named(method)?.need == .admin }
}

extension CallKind {
  /// The calls of a method of which only the name is known.
  init(_ method: String) {
    let known = RegistryMethod.named(method)
    let isDescribe = method == DatabaseMethod.describe.name
    let reads = isDescribe || known?.need == .read
    self.init(method: method, effect: reads ? .reads : .mayWrite)
    isAboutRecords = changesMembers || known != nil && NodeMethod(rawValue: method) == nil || isDescribe
  }

  /// The calls of a method with raw requests, for any database. A command refuses options, and is retried without them.
  init(raw method: String) {
    self.init(method)
    isAboutRecords = isAboutRecords || [nil, .write].contains(NodeMethod(rawValue: method))
    isRaw = true
  }

  /// A read that a node answers once it has all that was signed before, or as its consistency allows.
  init(_ method: NodeMethod, _ consistency: Consistency) {
    self.init(method: method.rawValue, effect: .reads)
    ownConsistency = consistency
  }
}
