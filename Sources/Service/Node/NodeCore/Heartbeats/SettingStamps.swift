package import ByteCoding
import Registry

/// Identifies the settings that a node has, so that a command can tell which nodes its change has reached.
package struct SettingStamps: Hashable, Sendable {
  /// The stamps of the signed and the newest state; zeros before the first setting.
  package private(set) var signed = Fixed32()
  package private(set) var newest = Fixed32()

  package init() {}

  /// - Parameter earlier: saves a lookup if nothing was waiting for signatures, and nothing has changed since.
  package init(_ node: RegistryNode, after earlier: SettingStamps = SettingStamps()) throws {
    newest = try node.settings().stamp() ?? Fixed32()
    signed = try earlier.signed == newest ? newest : node.signedSettings().stamp() ?? Fixed32()
  }
}

extension SettingStamps: CompactCodable {
  package func encode(into writer: inout Writer) { for stamp in [signed, newest] { writer.fixed32(stamp) } }
  package init(from reader: inout Reader) throws(DecodingError) {
    (signed, newest) = try (reader.fixed32(), reader.fixed32())
  }
}
