/// The releases of the reference implementation to be compatible with. A few bytes and rules differ between them.
public struct Dialect: Sendable, Hashable {
  /// The minor version of hyperschema 1.
  public var hyperschema: Int
  /// The major version of compact-encoding.
  public var compactEncoding: Int

  /// Makes a dialect from the versions of both packages.
  public init(hyperschema: Int, compactEncoding: Int) {
    self.hyperschema = hyperschema
    self.compactEncoding = compactEncoding
  }

  /// Hyperschema 1.22 with compact-encoding 3.
  public static let current = Dialect(hyperschema: 22, compactEncoding: 3)
  /// Hyperschema 1.13 with compact-encoding 2.
  public static let legacy = Dialect(hyperschema: 13, compactEncoding: 2)

  /// Whether the flags of compact structs have a fixed width.
  var hasFixedFlags: Bool { hyperschema >= 19 }
  /// Whether `buffer` encodes null as an empty buffer and decodes an empty buffer as null.
  var hasNullableBuffers: Bool { compactEncoding < 3 }
  /// Whether a field that is a list of `bool` has a bit for each item, instead of only a flag.
  package var packsBoolFields: Bool { hyperschema >= 23 }
  /// Whether `fixed8`, `fixed16` and `fixed24` exist.
  var hasShortFixedTypes: Bool { hyperschema >= 24 }
  /// Whether the builder checks `inline` and `flagsPosition`.
  var checksLayout: Bool { hyperschema >= 19 }
  var refusesRecordFields: Bool { hyperschema >= 20 }
  var listsEnumStrings: Bool { hyperschema >= 17 }
  var endsInNewline: Bool { hyperschema >= 15 }
}
