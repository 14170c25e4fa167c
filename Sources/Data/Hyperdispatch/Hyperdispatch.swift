/// # Hyperdispatch
///
/// Numbered operations that an application appends to its log. A JSON file, `dispatch.json`, lists the operations;
/// their arguments are types of a schema (see `Hyperschema`).
///
/// ## The file
///
/// `{version, offset, schema: [{id, name, requestType, version}…]}`, indented by two spaces, without a final newline.
/// `name` is a full name (`@namespace/operation`), `requestType` a primitive or the full name of a type, `version` the
/// version of the file that introduced the operation.
///
/// An operation gets the id in its description, otherwise the next one of a counter that starts at `offset`. The
/// counter does not know the ids in the existing file: describing an operation again uses up a number. So describe all
/// old operations first, in their order, and then the new ones. The first new operation raises the version by one;
/// further ones do not raise it again.
///
/// ## The message
///
/// `uint` id, followed by the request in the schema's encoding for a value at the top, without a frame. Trailing bytes
/// are ignored. The message carries no version.
///
/// Source: docs/reference/formats/databases.md §7.
public enum HyperdispatchOverview {}

/// Why an operation, a message or a definition was refused. The text is that of the reference implementation where it
/// has one.
public struct DispatchError: Error, Equatable, Sendable, CustomStringConvertible {
  /// The error as one line of text for people.
  public let description: String

  /// Makes an error with this text.
  public init(_ description: String) { self.description = description }
}
