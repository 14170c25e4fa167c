import JSON
package import RegistryCalls

/// Whether a request that a server may have applied can be sent again.
package enum Repeatability: Sendable {
  /// A second application could change the result: a conditional write, a patch, or a program's operation.
  case never
  /// A plain put or delete. A repeat can undo newer writes, so it is not made once the write is known to be stored.
  case ifUnanswered
  /// A read, or a write with an id.
  case always

  /// Classifies an encoded request. Unknown methods are never repeated.
  ///
  /// - Parameters:
  ///   - name: the method, with its call options.
  ///   - definition: the schema, if the client has fetched it.
  package init(_ name: String, _ request: [UInt8], in definition: Definition? = nil) {
    var method = name
    if CallOptions(takenFrom: &method).countsOnce || !RegistryMethod.writes(method) {
      self = .always
    } else if definition?.isRegistry != false, ["put-entry", "ensure-entry", "delete-entry"].contains(method) {
      self = .ifUnanswered
    } else {
      self = definition?.isPlainWrite(method, request) == true ? .ifUnanswered : .never
    }
  }
}

extension Definition {
  fileprivate func isPlainWrite(_ name: String, _ request: [UInt8]) -> Bool {
    guard var json = try? JSON(parsingExactly: request) else { return false }
    switch method(name) {
    case .delete: return true
    case .put(let collection): json = ["changes": [["put": .string(collection.name), "record": json]]]
    default: guard name == DatabaseMethod.write.name else { return false }
    }
    return (try? changes(json, .blank).allSatisfy(\.isRepeatable)) == true
  }
}
