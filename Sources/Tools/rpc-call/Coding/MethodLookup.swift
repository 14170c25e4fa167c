import ProtomuxRPC
import RegistryCalls
import Synchronization
import ToolKit

/// Finds the coding of a method, and asks a server to `describe` its database only when it must.
///
/// At first it presumes: a method of the registry has the registry's types, and any other one is a command that takes
/// bytes. Neither costs a round trip, and both work with servers that describe nothing. It asks when a request does not
/// fit what it has presumed, or a node says so; such a node has done nothing.
final class MethodLookup {
  private(set) var coding: any MethodCoding
  private(set) var isPresumed: Bool
  let settings: CallSettings
  let form: WriteForm
  private let rewritesKeys: Bool
  private let isOfRegistry: Bool
  /// What a server has described; nil when none has.
  private var definition: Definition?
  private var hasNoAnswer = false
  private var hasRefreshed = false
  private var connected: CallRunner?

  /// - Parameter hasRequest: whether there is a request for certain, which will show if the method is no command.
  init(_ settings: CallSettings, _ presumed: BinaryCoding, form: WriteForm, hasRequest: Bool, rewritesKeys: Bool) throws
  {
    (self.settings, self.form, self.rewritesKeys) = (settings, form, rewritesKeys)
    (coding, isPresumed, isOfRegistry) = (presumed, !presumed.hasNamedTypes, presumed.isOfRegistry)
    if !form.isPlain {
      try describe(isQuiet: false)
      guard try adopt() else { throw cannotWrite }
    } else if isPresumed, !isOfRegistry, !hasRequest, hasVerb {
      try describe(isQuiet: false)
      _ = try adopt()
    }
  }

  /// Whether only a node can tell that the coding is wrong.
  var presumesRegistry: Bool { isPresumed && isOfRegistry }

  /// False if there is no server, or none has answered when it was asked for its schema.
  var hasAnswer: Bool { !settings.servers.isEmpty && !hasNoAnswer }

  /// The runner for the calls. It may have a connection already.
  func runner() throws -> CallRunner { try connected.take() ?? CallRunner(settings) }

  /// To be called when a request is invalid, and nothing has been sent.
  ///
  /// - Parameter fitsNothing: whether no valid request has come before or after it.
  /// - Returns: whether the coding has changed.
  func reconsider(fitsNothing: Bool) throws -> Bool {
    if (coding as? BinaryCoding)?.beganWithQuery.value.withLock({ $0 }) == true, try adoptEntryQuery() { return true }
    if isPresumed {
      // A mistake in a call of the registry is named even when no server runs.
      try describe(isQuiet: isOfRegistry || !fitsNothing)
      if try adopt() { return true }
    } else if coding is DatabaseCoding, try refresh(), try adopt() {
      return true
    }
    if fitsNothing, isMissing, suggestion != nil || isOfRegistry || hasVerb && !settings.servers.isEmpty {
      throw missing(.usage)
    }
    return false
  }

  /// To be called with the first reply.
  ///
  /// - Returns: whether the coding has changed. The call has then done nothing.
  func reconsider(after reply: Result<[UInt8], RPCError>) throws -> Bool {
    guard isPresumed, case .failure(let error) = reply else { return false }
    let code = FailureCode(CallFailure(error).code)
    let isOther = code == .otherSchema
    guard isOfRegistry ? isOther : [.badRequest, .undecodable, .unknownMethod].contains(code) else {
      return false
    }
    try describe(isQuiet: !isOther)
    if try adopt() { return true }
    if isOther, isMissing { throw missing(.integrity) }
    return false
  }

  /// Switches `list-entries` to a coding that takes query options. Another database may have a collection `entries` of its own.
  ///
  /// - Returns: whether the coding has changed.
  func adoptEntryQuery() throws -> Bool {
    guard settings.method == EntryQuery.method, (coding as? BinaryCoding)?.isOfRegistry == true else { return false }
    if isPresumed { try describe(isQuiet: false) }
    _ = try refresh()
    guard let definition, definition.isRegistry, let method = definition.method(EntryQuery.sentMethod) else {
      return try adopt()
    }
    coding = EntryQueryCoding(
      sent: try DatabaseCoding(method, of: definition, form: form, rewritesKeys: rewritesKeys, countsOnce: false))
    return true
  }

  private func describe(isQuiet: Bool) throws {
    isPresumed = false
    guard !settings.servers.isEmpty else { return definition = .registry }
    var asking = settings
    if isQuiet { (asking.isQuiet, asking.retryCount) = (true, settings.servers.count - 1) }
    let runner = try CallRunner(asking)
    let result: Result<[UInt8], RPCError>
    do {
      result = try runner.call(CallKind("describe"), CallRequest(body: []), isQuestion: true).result
    } catch var error as ToolError {
      if isQuiet { return hasNoAnswer = true }
      if !isOfRegistry, suggestion != nil { error.hints.append(missing(.usage).message) }
      throw error
    }
    if isQuiet { runner.closeLink() } else { connected = runner }
    switch result {
    case .success(let text):
      // A command may have this name, too.
      do { definition = try Definition(text: text) } catch  where text.starts(with: "{\"format\":".utf8) {
        throw ToolError(
          .incompatible, "the server's schema cannot be read: \(error)",
          hint: "a newer version of rpc-call may support this schema")
      } catch {}
    case .failure(let error):
      let failure = CallFailure(error)
      if !isQuiet, failure.status == .temporary || FailureCode(failure.code) == .notAuthorized {
        throw failure.toolError(settings)
      }
    }
  }

  /// A caller that wants a fresh or current state is not told from a stale schema that a method or a field is unknown.
  ///
  /// - Returns: whether the schema has changed.
  private func refresh() throws -> Bool {
    let asked =
      settings.consistency
      ?? (RegistryMethod.writes(settings.method) ? settings.defaults.wait.consistency : settings.defaults.consistency)
    let consistency = settings.waitsUntilSigned ? .fresh : asked
    guard consistency == .fresh || consistency == .current, !settings.servers.isEmpty, let old = definition,
      !old.isBuiltIn || old.method(settings.method) == nil && !isOfRegistry, !exchange(&hasRefreshed, with: true)
    else { return false }
    connected = try runner()
    guard let text = try connected?.ask(.describe, consistency), text != old.text else { return false }
    definition = try? Definition(text: text)
    return true
  }

  private func adopt() throws -> Bool {
    // Any line of a batch may have a new field.
    if settings.isStream || form.isAtomic { _ = try refresh() }
    let first = Result { try adoptAsItIs() }
    return try (try? first.get()) != true && refresh() ? adoptAsItIs() : first.get()
  }

  private func adoptAsItIs() throws(ToolError) -> Bool {
    isPresumed = false
    guard let definition, let method = definition.method(settings.method) else { return false }
    // The registry takes its own methods in their binary form.
    if definition.isRegistry, isOfRegistry, form.isPlain { return false }
    coding = try DatabaseCoding(
      method, of: definition, form: form, rewritesKeys: rewritesKeys, countsOnce: settings.once?.key != nil)
    return true
  }

  // MARK: Methods that are not there

  private var names: [String] {
    var names = definition?.methodNames ?? []
    for method in RegistryMethod.all where !names.contains(method.name) {
      if definition?.isRegistry != false || !method.name.split(separator: "-").contains(where: { $0.hasPrefix("entr") })
      {
        names.append(method.name)
      }
    }
    return names
  }

  private var isMissing: Bool { (coding as? BinaryCoding)?.hasNamedTypes == false && !names.contains(settings.method) }

  private var hasVerb: Bool {
    ["put-", "patch-", "get-", "delete-", "list-"].contains { settings.method.hasPrefix($0) }
  }

  private var suggestion: String? { isMissing ? Spelling.nearest(to: settings.method, in: names) : nil }

  private var database: String {
    definition.flatMap { $0.isRegistry ? nil : "the database \($0.name)" } ?? "the registry"
  }

  /// What may help when the method may not exist, or may have other types.
  var hints: [String] {
    if hasNoAnswer, isOfRegistry {
      return [
        "no server answered, so the database's schema is unknown; rpc-call checked the "
          + "request against the built-in schema of a registry instead"
      ]
    }
    guard !isPresumed, !isOfRegistry || isMissing, (coding as? BinaryCoding)?.hasNamedTypes == false else { return [] }
    let near = suggestion.map { ["did you mean \($0)?"] } ?? []
    if settings.servers.isEmpty {
      return near + [
        "without a server, rpc-call knows only the methods of a registry; for any other database, pass --server"
      ]
    }
    return definition == nil ? near : near + ["\(database) has: \(names.joined(separator: ", "))"]
  }

  private func missing(_ status: ExitStatus) -> ToolError {
    let near = suggestion.map { "; did you mean \($0)?" } ?? ""
    return ToolError(
      status, "\(settings.method): \(database) has no such method\(near)",
      hints: Array(hints.dropFirst(near.isEmpty ? 0 : 1)))
  }

  private var cannotWrite: ToolError {
    guard definition != nil else {
      return ToolError(
        .incompatible, "\(settings.method): the server supports neither conditions nor atomic writes; nothing was sent",
        hint: "JavaScript nodes do not support conditions or atomic writes")
    }
    return isMissing ? missing(.usage) : form.misuse(settings.method)
  }
}
