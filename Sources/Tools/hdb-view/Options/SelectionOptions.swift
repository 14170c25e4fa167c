import ArgumentParser
import CompactEncoding
import Definitions
import IndexEncoder
import ToolKit

/// The bounds of a search: `--gt`, `--gte`, `--lt`, `--lte`.
struct BoundOptions: ParsableArguments {
  @Option(
    name: .customLong("gt"),
    help: ArgumentHelp("Only records whose key is greater than this value.", valueName: "field=value"))
  var gt: [String] = []
  @Option(
    name: .customLong("gte"),
    help: ArgumentHelp("Only records whose key is greater than or equal to this value.", valueName: "field=value"))
  var gte: [String] = []
  @Option(
    name: .customLong("lt"),
    help: ArgumentHelp("Only records whose key is less than this value.", valueName: "field=value"))
  var lt: [String] = []
  @Option(
    name: .customLong("lte"),
    help: ArgumentHelp("Only records whose key is less than or equal to this value.", valueName: "field=value"))
  var lte: [String] = []

  func validate() throws {
    if !gt.isEmpty, !gte.isEmpty { throw ValidationError("only one of --gt and --gte can be given") }
    if !lt.isEmpty, !lte.isEmpty { throw ValidationError("only one of --lt and --lte can be given") }
  }

  var isEmpty: Bool { gt.isEmpty && gte.isEmpty && lt.isEmpty && lte.isEmpty }

  var all: [(comparison: Criterion.Comparison, terms: [String])] {
    [(.gt, gt), (.gte, gte), (.lt, lt), (.lte, lte)].filter { !$0.1.isEmpty }
  }

  /// The bounds in an index with a function, limited to records that match `terms`.
  func bounds(_ entry: SpecificationEntry, _ terms: [String]) throws -> Bounds<Value> {
    let equal = try entry.tuple([], terms)
    func bound(_ terms: [String]) throws -> Value? {
      // Here, `nil` would be converted to the value null.
      if terms.isEmpty { return Optional.none }
      return entry.query(try entry.tuple(equal, terms))
    }
    let all = equal.isEmpty ? Optional.none : entry.query(equal)
    var bounds = Bounds<Value>(gt: try bound(gt), gte: try bound(gte), lt: try bound(lt), lte: try bound(lte))
    if bounds.gt == nil, bounds.gte == nil { bounds.gte = all }
    if bounds.lt == nil, bounds.lte == nil { bounds.lte = all }
    return bounds
  }
}

/// The number and order of the results: `--limit`, `--reverse`.
struct OrderOptions: ParsableArguments {
  @Option(
    name: [.customShort("n"), .customLong("limit")],
    help: ArgumentHelp("Print at most this many results.", valueName: "n"))
  var limit: Int?

  @Flag(name: [.customShort("r"), .customLong("reverse")], help: "Reverse the order.")
  var reverse = false

  func validate() throws {
    if let limit, limit < 0 { throw ValidationError("--limit must be at least 0") }
  }
}

/// Shortcuts for the registry's indexes: `--type`, `--owner`, `--drive-key`; and `--search`, for any database.
struct RegistryFilter: ParsableArguments {
  @Option(name: .customLong("type"), help: ArgumentHelp("Only models of this type.", valueName: "type"))
  var type: String?
  @Option(name: .customLong("owner"), help: ArgumentHelp("Only models of this owner.", valueName: "owner"))
  var owner: String?
  @Option(name: .customLong("drive-key"), help: ArgumentHelp("Only models with this drive key.", valueName: "key"))
  var driveKey: KeyArgument?
  @Option(
    name: .customLong("search"),
    help: ArgumentHelp("Only records that contain all these words, ignoring case.", valueName: "words"),
    transform: { [try TextSearch($0)].compactMap(\.self) })
  var texts: [TextSearch]?

  /// The first one is likely to leave the fewest entries.
  var conditions: [(field: String, index: String, value: Value)] {
    var conditions: [(field: String, index: String, value: Value)] = []
    if let driveKey { conditions.append(("driveKey", "entry-by-drive-key", .fixed32(driveKey.key))) }
    if let owner { conditions.append(("owner", "entry-by-owner", .string(owner))) }
    if let type { conditions.append(("type", "entry-by-type", .string(type))) }
    return conditions
  }

  /// The index or collection to search, and the remaining terms. Without a name or a shortcut, it is the only
  /// collection.
  func target(_ terms: [String], in specification: Specification) throws -> (SpecificationEntry, [String]) {
    if let (field, index, value) = conditions.first {
      if let first = terms.first {
        throw ToolError(.usage, "--type, --owner and --drive-key cannot be combined with the argument \(first)")
      }
      return (try specification.entry(named: index), ["\(field)=\(value.fixed32?.description ?? value.string ?? "")"])
    }
    guard let first = terms.first, !first.utf8.contains(UInt8(ascii: "=")) else {
      return (try specification.onlyCollection(), terms)
    }
    return (try specification.entry(named: first), Array(terms.dropFirst()))
  }
}
