import Corestore

/// Runs a look-up that may find nothing, since a store, a log or a block is absent, or holds something else.
///
/// Unlike `try?`, this does not take a store that fails for one that lacks the thing.
///
/// - Returns: nil if the look-up has thrown any other error.
/// - Throws: the ``StoreError`` of a full disk, a damaged store, a newer format or a missing permission.
package func unlessAbsent<Value>(_ lookUp: () throws -> Value?) throws -> Value? {
  do {
    return try lookUp()
  } catch let error as StoreError {
    switch error {
    case .missing, .unknownCore, .secretsMissing: return nil
    default: throw error
    }
  } catch {
    return nil
  }
}
