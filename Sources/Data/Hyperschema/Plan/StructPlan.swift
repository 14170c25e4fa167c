import CompactEncoding

/// The compiled form of a struct: every field knows its flag bits and its encoding.
final class StructPlan: Sendable {
  let name: String
  let fields: [FieldPlan]
  /// The names of the fields, shared by all records of the struct.
  let layout: Record.Layout
  /// The index of the field that the flags precede; −1 when there are no flags.
  let flagsPosition: Int
  /// The number of flag bits, including those of inline structs.
  let bits: Int
  /// The number of bytes of the flags when their width is fixed, otherwise nil.
  let flagsWidth: Int?
  /// Whether flags are read even when no bytes remain.
  let readsFlagsAlways: Bool

  init(
    name: String, fields: [FieldPlan], layout: Record.Layout, flagsPosition: Int, bits: Int, flagsWidth: Int?,
    readsFlagsAlways: Bool
  ) {
    self.name = name
    self.fields = fields
    self.layout = layout
    self.flagsPosition = flagsPosition
    self.bits = bits
    self.flagsWidth = flagsWidth
    self.readsFlagsAlways = readsFlagsAlways
  }

  /// The struct without the values of some fields, as a database stores a record next to its key. These fields keep
  /// their flag bit, which is never set, and are decoded as null. The flags precede the first optional field, whether
  /// or not it is one of these.
  ///
  /// If it is one of these, the reference implementation writes no flags but reads them, and so does this code.
  func derived(external: Set<ExactText>) -> StructPlan {
    var fields = fields
    for i in fields.indices where external.contains(layout.names[i]) { fields[i].isExternal = true }
    let position = fields.firstIndex { !$0.isRequired || $0.isInline } ?? -1
    return StructPlan(
      name: name, fields: fields, layout: layout, flagsPosition: position, bits: bits, flagsWidth: flagsWidth,
      readsFlagsAlways: readsFlagsAlways)
  }
}

struct FieldPlan: Sendable {
  enum Presence: Sendable {
    /// Always written.
    case always
    /// Written when the bit is set.
    case bit(Int)
    /// Never written as a value: the bit is the value.
    case flag(Int)
    /// Never written as a value: the bits from this position on are the value.
    case bits(Int, width: Int)
    /// An inline struct whose flag bits start at `first`, after its own presence bit if it is optional.
    case inline(structure: Int, presence: Int?, first: Int)
  }

  let node: Node
  let presence: Presence
  let isRequired: Bool
  let isInline: Bool
  let version: Int
  /// The value of a field that was not written.
  let absent: Value
  /// Whether the field is stored elsewhere.
  var isExternal = false

  /// Whether the field exists in a schema version. Fields of version 1 exist in every version.
  @inline(__always)
  func exists(at version: Int) -> Bool { self.version == 1 || version >= self.version }
}
