import AutobaseClassic
import ByteCoding
import GraphDrawing
import HypercoreCrypto
import StoreToolKit

extension OpenLogs {
  /// The short name of a log for people: its name, or enough of its key to tell it from other inputs.
  func label(_ key: Fixed32, hex: Bool = false) -> String {
    if !hex, let name = name(key) { return name }
    return names.drawn(inputs.map(\.key) + [key], hex: hex)(key)
  }

  /// The name of a log for messages: its name, or its whole key.
  func text(_ key: Fixed32) -> String { name(key) ?? KeyIdentifier.encode(key) }

  /// Runs `body`, and puts the names of logs into its errors.
  func naming<R>(_ body: () throws -> R) throws -> R {
    do { return try body() } catch { throw named(error) }
  }

  /// The same error with the names of logs instead of keys.
  func named(_ error: any Error) -> any Error {
    switch error {
    case let error as ClassicError: error.toolError(text)
    case let error as ViewError: error.toolError(text)
    case let error as ApplyError: error.toolError(text)
    default: error
    }
  }

  /// The key for an argument, which may be any whole key, the name of any log, or what an input is called.
  func key(_ text: String) throws -> Fixed32 {
    if let key = try? KeyIdentifier.decode(text) { return key }
    if let reference = LogReference(argument: text), let log = try unlessAbsent({ try exact(reference) }) {
      return log.key
    }
    return try names.key(text, among: inputs.map(\.key))
  }
}
