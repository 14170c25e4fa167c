import ByteCoding
import Glibc
import HypercoreCrypto
import JSON
import Registry
public import TypedRecords

/// Carries out an operation of a description, as a program of hdb-program(5) does.
///
/// Every member runs it for every call, and again when the order changes. So it must give the same changes for the same request
/// and records: no clock, no random numbers, no order of a `Set`. It runs on the node's thread, which does nothing else meanwhile.
public struct OperationHandler: Sendable {
  fileprivate let run: @Sendable (JSON, Shape, OperationContext) throws -> ([RecordChange], reply: (any Encodable)?)

  /// - Parameter body: returns the changes, or throws an ``OperationRefusal``. Any other error refuses the call as a failure.
  public init<Request: Decodable & SendableMetatype>(
    _ body: @escaping @Sendable (Request, OperationContext) throws -> [RecordChange]
  ) {
    run = { (try body($1.value($0), $2), nil) }
  }

  /// For an operation with a `replyType`.
  public init<Request: Decodable & SendableMetatype, Reply: Encodable & SendableMetatype>(
    replying body: @escaping @Sendable (Request, OperationContext) throws -> (changes: [RecordChange], reply: Reply)
  ) {
    run = {
      let (changes, reply) = try body($1.value($0), $2)
      return (changes, reply)
    }
  }
}

/// Refuses a call of an operation. The caller gets the code `REFUSED`, and the reason.
public struct OperationRefusal: Error, Hashable {
  /// From 1 to 1024 bytes.
  public let reason: String

  public init(_ reason: String) { self.reason = reason }
}

/// The records as they are at the place of an operation in the order. It serves only until the handler returns.
public final class OperationContext {
  private let definition: Definition
  fileprivate var read: ((JSON?, JSON) throws -> JSON)?
  /// A handler that catches this must not go on as if the record were missing: other members can read it.
  fileprivate var failure: (any Error)?

  fileprivate init(_ definition: Definition) { self.definition = definition }

  /// The record with a key; nil when there is none.
  public func get<Record: Decodable>(_ key: RecordKey, in collection: String, as type: Record.Type) throws -> Record? {
    guard let read else { preconditionFailure("the operation has ended") }
    let shape = Shape(try definition.typedCollection(collection).type, in: definition.types)
    let key = try shape.json(key)
    let record: JSON
    do { record = try read(.string(collection), key) } catch {
      failure = error
      throw error
    }
    return record.isNull ? nil : try shape.value(record, as: type)
  }
}

/// The handlers of a node, by the `NAME@VERSION` of their programs.
final class HandlerPrograms: OperationPrograms {
  private let handlers: [String: OperationHandler]

  /// A handler may be another one whenever the executable is.
  private static let fingerprint = {
    var file = stat()
    _ = stat("/proc/self/exe", &file)
    return Blake2b.hash(Array("\(file.st_size) \(file.st_mtim.tv_sec) \(file.st_mtim.tv_nsec)".utf8))
  }()

  init(_ handlers: [String: OperationHandler]) { self.handlers = handlers }

  var list: ProgramList? { ProgramList(handlers.mapValues { _ in nil }) }

  func fingerprint(of program: Definition.Program) -> Fixed32? {
    handlers[program.fileName].map { _ in Self.fingerprint }
  }

  func answer(
    _ request: JSON, by program: Definition.Program, of definition: Definition, get: (JSON?, JSON) throws -> JSON
  ) throws -> JSON {
    guard let handler = handlers[program.fileName] else {
      throw CannotApply.program(
        "the operation \(program.operation) cannot run, because this node has "
          + "no handler for the program \(program.fileName)")
    }
    let context = OperationContext(definition)
    let result = withoutActuallyEscaping(get) { get in
      context.read = get
      defer { context.read = nil }
      return Result {
        let (changes, reply) = try handler.run(request, Shape(program.requestType, in: definition.types), context)
        var answer = try RecordChange.json(changes, in: definition).object ?? JSONObject()
        if let reply, let type = program.replyType {
          answer["reply"] = try Shape(type, in: definition.types).json(reply)
        }
        return JSON.object(answer)
      }
    }
    if let failure = context.failure { throw failure }
    switch result {
    case .success(let changes): return changes
    case .failure(let refusal as OperationRefusal): return ["refuse": .string(refusal.reason)]
    case .failure(let error): throw WriteRefusal.failure("\(error)")
    }
  }
}
