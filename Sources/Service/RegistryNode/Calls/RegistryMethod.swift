import ByteCoding
import Registry

/// A method of a registry (docs/formats/databases.md §8.5, §9.4): a row of the table ``all``.
public struct RegistryMethod: Sendable {
  public enum Content: Sendable, Hashable {
    case nothing
    /// A value of this type of `RegistrySpecification.callSchema`.
    case type(String)
    case json
  }

  /// Computes the reply to a request from the stored data.
  typealias Answer = @Sendable (RegistryService, [UInt8]) throws -> [UInt8]
  /// Decides which operations a request appends.
  typealias Operations = @Sendable (inout WriteBatch, [UInt8]) throws -> [RegistryOperation]

  enum Handler: Sendable {
    case read(Answer)
    case write(Operations)
  }

  /// The name that callers use.
  public let name: String
  public let need: RegistryRights.Need
  public let request: Content
  public let reply: Content
  let handler: Handler
  /// Whether the operations depend on the stored entries.
  let looksAtEntries: Bool

  public static func named(_ name: String) -> RegistryMethod? { byName[name] }

  private static let byName = Dictionary(uniqueKeysWithValues: all.map { ($0.name, $0) })
}

// MARK: Rows

extension RegistryMethod {
  static func read(
    _ name: String, reply: Content, _ handler: @escaping @Sendable (RegistryService) throws -> [UInt8]
  ) -> RegistryMethod {
    RegistryMethod(
      name: name, need: .read, request: .nothing, reply: reply, handler: .read { service, _ in try handler(service) },
      looksAtEntries: false)
  }

  static func read<Request: CompactDecodable & SendableMetatype>(
    _ name: String, _ request: String, reply: String,
    _ handler: @escaping @Sendable (RegistryView, Request) throws -> any CompactEncodable
  ) -> RegistryMethod {
    RegistryMethod(
      name: name, need: .read, request: .type(request), reply: .type(reply),
      handler: .read { service, bytes in try handler(service.node.view, decode(bytes)).encoded() },
      looksAtEntries: false)
  }

  /// A method that writes. Its reply is empty.
  static func write<Request: CompactDecodable & SendableMetatype>(
    _ name: String, _ request: String, need: RegistryRights.Need = .write, looksAtEntries: Bool = false,
    _ handler: @escaping @Sendable (inout WriteBatch, Request) throws -> [RegistryOperation]
  ) -> RegistryMethod {
    RegistryMethod(
      name: name, need: need, request: .type(request), reply: .nothing,
      handler: .write { batch, bytes in try handler(&batch, decode(bytes)) }, looksAtEntries: looksAtEntries)
  }

  private static func decode<T: CompactDecodable>(_ bytes: [UInt8]) throws(RegistryFailure) -> T {
    do { return try T(decoding: bytes) } catch { throw .undecodable("\(error)") }
  }
}
