public import HyperDB
public import Hyperbee
public import IndexEncoder
public import ToolKit

extension BeeError: ToolErrorConvertible {
  public var toolError: ToolError {
    switch self {
    case .logChanged:
      ToolError(.temporary, "the view changed while it was being read", hint: "try again")
    case .invalidBlock(_, Hyperbee2.reason):
      ToolError(
        .incompatible, "the log is in the hyperbee2 format, which hdb-view cannot read",
        hint: "Autobee and newer releases of HyperDB write this format; `hc-log` can still copy and verify the log")
    case .invalidBlock(let sequence, let reason):
      ToolError(
        .integrity, "block \(sequence) of the view is damaged: \(reason)",
        hint: "\(here: "hc-log verify") lists the damage; restore a backup")
    default: ToolError(.integrity, "\(self)")
    }
  }
}

extension DatabaseError: ToolErrorConvertible {
  public var toolError: ToolError {
    switch self {
    case .truncated, .changed: ToolError(.temporary, "the view changed while it was being read", hint: "try again")
    case .unknownRecordKind, .invalidKey: ToolError(.integrity, "a record of the view is damaged: \(self)")
    case .unknownCollection, .unknownIndexOrCollection, .unknownIndex, .invalidQuery: ToolError(.usage, "\(self)")
    default: ToolError(.incompatible, "\(self)")
    }
  }
}

extension IndexError: ToolErrorConvertible {
  public var toolError: ToolError {
    switch self {
    case .invalidNumber, .invalidValue: ToolError(.usage, "\(self)")
    default: ToolError(.integrity, "a key of the view is damaged: \(self)")
    }
  }
}
