public import ByteCoding

/// The value of a PLUGIN request.
///
/// ```
/// string plugin ‖ uint version ‖ uint command ‖ uint flags {1: value} ‖ [buffer value]
/// ```
///
/// Source: docs/reference/formats/hyperdht.md §7.
public struct PluginMessage: Sendable, Hashable {
  /// The name of the extension.
  public var plugin: String
  /// Its version. Nodes answer only exactly the version that they have.
  public var version: UInt64
  /// The command, whose meaning is up to the extension.
  public var command: UInt64
  /// What the command works on.
  public var value: [UInt8]?

  public init(plugin: String, version: UInt64, command: UInt64, value: [UInt8]? = nil) {
    self.plugin = plugin
    self.version = version
    self.command = command
    self.value = value
  }
}

extension PluginMessage: CompactCodable {
  public func measure(_ size: inout Size) {
    size.string(plugin)
    size.uint(version)
    size.uint(command)
    size.uint(0)
    if let value { size.buffer(value) }
  }

  public func encode(into writer: inout Writer) {
    writer.string(plugin)
    writer.uint(version)
    writer.uint(command)
    writer.uint(value == nil ? 0 : 1)
    if let value { writer.buffer(value) }
  }

  public init(from reader: inout Reader) throws(DecodingError) {
    plugin = try reader.string()
    version = try reader.uint()
    command = try reader.uint()
    value = try reader.uint() & 1 != 0 ? try reader.buffer() : nil
  }
}
