import JSON
import RegistryCalls

/// A comparison of one field with a value, for lists and patches. A field without a value fails each comparison with one.
public struct FieldCondition: Sendable {
  public typealias Operand = Encodable & Sendable

  let field: String
  let comparison: Criterion.Comparison
  private let value: (any Operand)?

  private init(_ field: String, _ comparison: Criterion.Comparison, _ value: (any Operand)?) {
    (self.field, self.comparison, self.value) = (field, comparison, value)
  }

  public static func eq(_ field: String, _ value: some Operand) -> Self { Self(field, .eq, value) }
  public static func ne(_ field: String, _ value: some Operand) -> Self { Self(field, .ne, value) }
  public static func lt(_ field: String, _ value: some Operand) -> Self { Self(field, .lt, value) }
  public static func lte(_ field: String, _ value: some Operand) -> Self { Self(field, .lte, value) }
  public static func gt(_ field: String, _ value: some Operand) -> Self { Self(field, .gt, value) }
  public static func gte(_ field: String, _ value: some Operand) -> Self { Self(field, .gte, value) }
  public static func missing(_ field: String) -> Self { Self(field, .eq, nil) }
  public static func present(_ field: String) -> Self { Self(field, .ne, nil) }

  func json(_ shape: Shape) throws -> JSON {
    try value.map { try shape.json([field: $0] as RecordKey)[field] ?? .null } ?? .null
  }
}
