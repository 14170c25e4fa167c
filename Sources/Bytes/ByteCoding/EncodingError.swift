/// Why a dynamic value could not be encoded.
public indirect enum EncodingError: Error, Equatable, Sendable {
  /// A negative number or NaN where only non-negative integers can be written.
  case notPositive
  /// An integer above 2^53 − 1.
  case tooLarge
  /// The bytes do not have the length of the type.
  case wrongSize(expected: Int, found: Int)
  /// The value is not of the expected kind.
  case typeMismatch(expected: String, found: String)
  /// A value for which `any` has no tag.
  case unsupported(String)
  /// An enum number or key that the schema does not declare.
  case unknownEnum(String)
  /// A versioned type has no such version.
  case unsupportedVersion(UInt64)
  /// Values nested deeper than the limit.
  case tooDeep(limit: Int)
  /// An error in the value of the named field.
  case field(String, EncodingError)
}

extension EncodingError: CustomStringConvertible {
  /// A one-line message that begins with the wording of the reference where it has one.
  public var description: String {
    switch self {
    case .notPositive: "uint must be positive"
    case .tooLarge: "integer is greater than the maximum safe integer, use biguint/bigint"
    case .wrongSize(let expected, let found): "Incorrect buffer size: \(expected) bytes expected, \(found) given"
    case .typeMismatch(let expected, let found): "Expected \(expected), found \(found)"
    case .unsupported(let kind): "Unsupported type for \(kind)"
    case .unknownEnum(let value): "Unknown enum: \(value)"
    case .unsupportedVersion(let version): "Unsupported version: \(version)"
    case .tooDeep(let limit): "Value is nested deeper than \(limit) levels"
    case .field(let name, .field(let inner, let error)): EncodingError.field("\(name)/\(inner)", error).description
    case .field(let name, let error): "\(error) (in \(name))"
    }
  }
}

/// The deepest nesting of dynamic values that is read or written. Deeper nesting would let a hostile message exhaust
/// the stack.
public let maximumNesting = 256
