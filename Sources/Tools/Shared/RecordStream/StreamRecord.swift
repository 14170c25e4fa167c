public import JSON
public import ToolKit

/// One record of `hc-stream(5)`: a JSON object on its own line, whose member `type` says what it is.
///
/// ``StreamFrame`` describes the binary form of the same records.
///
/// Bytes are lowercase hex, keys z-base-32, numbers integers from 0 to 2⁵³ − 1. Undefined members and records of
/// unknown types are kept and written again, so a filter drops nothing that it does not understand.
public enum StreamRecord: Sendable, Equatable {
  case core(StreamCore)
  case block(StreamBlock)
  /// A decoded block of an Autobase writer, with its position if it is ordered.
  case node(StreamNode)
  /// A view: its log and how much of it is final.
  case view(StreamView)
  case append(StreamAppend)
  /// The order or a view became shorter; later records replace the removed end.
  case truncate(StreamTruncate)
  case end(StreamEnd)
  /// A record of another type.
  case other(JSONObject)

  /// Converts a JSON value to a record.
  ///
  /// - Throws: ``StreamError`` when it is not an object, has no `type`, or lacks a required member.
  public init(_ value: JSON) throws(StreamError) {
    guard let object = value.object else { throw .notAnObject }
    guard let type = object["type"]?.string else { throw .member("type", expected: "a string") }
    var members = StreamMembers(object)
    switch type {
    case StreamCore.type: self = .core(try StreamCore(&members))
    case StreamBlock.type: self = .block(try StreamBlock(&members))
    case StreamNode.type: self = .node(try StreamNode(&members))
    case StreamView.type: self = .view(try StreamView(&members))
    case StreamAppend.type: self = .append(try StreamAppend(&members))
    case StreamTruncate.type: self = .truncate(try StreamTruncate(&members))
    case StreamEnd.type: self = .end(try StreamEnd(&members))
    default: self = .other(object)
    }
  }

  /// Parses a line.
  ///
  /// - Throws: ``StreamError``.
  public init(line: [UInt8]) throws(StreamError) {
    let value: JSON
    do { value = try JSON(parsingExactly: line) } catch { throw .notJSON("\(error)") }
    try self.init(value)
  }

  /// The record as a JSON object, `type` first.
  public var json: JSON {
    switch self {
    case .core(let record): record.json
    case .block(let record): record.json
    case .node(let record): record.json
    case .view(let record): record.json
    case .append(let record): record.json
    case .truncate(let record): record.json
    case .end(let record): record.json
    case .other(let object): .object(object)
    }
  }
}

public protocol StreamRecordBody: Sendable, Equatable {
  static var type: String { get }
  static var memberNames: Set<String> { get }
  /// The members that the type does not define, in their original order.
  var extra: JSONObject { get set }
  /// Takes the members that the type defines and keeps the rest in ``extra``.
  init(_ members: inout StreamMembers) throws(StreamError)
  /// Adds the members that the type defines, in a fixed order.
  func write(to object: inout JSONObject)
}

extension StreamRecordBody {
  /// The record as a JSON object: `type`, the defined members, then the others.
  public var json: JSON {
    var object: JSONObject = JSONObject([("type", .string(Self.type))])
    write(to: &object)
    for (key, value) in extra { object[key] = value }
    return .object(object)
  }
}

/// Why a line or frame is not a valid record.
public enum StreamError: Error, Equatable, Sendable {
  case notJSON(String)
  case notAnObject
  case member(String, expected: String)
  /// The body of a frame is malformed, for the given reason.
  case frame(String)
  case unknownFrame(UInt8)
}

extension StreamError: CustomStringConvertible {
  public var description: String {
    switch self {
    case .notJSON(let reason): "not JSON: \(reason)"
    case .notAnObject: "not a JSON object"
    case .member(let name, let expected): "the field \(name) should be \(expected)"
    case .frame(let reason): "not a frame: \(reason.prefix(1).lowercased() + reason.dropFirst())"
    case .unknownFrame(let kind): "the frame has the unknown type \(kind)"
    }
  }
}

extension StreamError: ToolErrorConvertible {
  public var toolError: ToolError {
    if case .unknownFrame = self {
      return ToolError(.incompatible, "\(self)", hint: "upgrade hypertools")
    }
    return ToolError(.usage, "not a record of hc-stream(5): \(self)")
  }
}
