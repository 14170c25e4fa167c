import Definitions

/// What a program has asked of all its calls.
package struct CallerTerms: Sendable {
  package var consistency = Consistency.local
  /// Of writes that count once.
  package var key: String?

  package init() {}

  /// The name by which to call a method. One that has terms already stays as it is.
  package func method(_ name: String, _ request: [UInt8], waits: Bool = false) -> String {
    guard !name.contains("/") else { return name }
    guard RegistryMethod.writes(name) else { return CallTerms(consistency).method(name) }
    let id = key.map { WriteID(key: Array($0.utf8), method: name, request: request) }
    return CallTerms(waits ? .settled : .local, id: id).method(name)
  }
}
