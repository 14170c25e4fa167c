import Autobase
import Glibc
import Hypercore
import JSON
import Registry
import RegistryNode
import RegistryToolKit
import ToolKit

/// Which database a store holds, as far as the store can tell.
struct KnownSchema {
  /// The newest definition, signed or not; nil before peers have sent it, and when this version cannot read it.
  private(set) var definition: Definition?
  /// The names of the collections whose newest indexes lack records.
  private(set) var incomplete: [String] = []
  /// Whether `reindex` has more to do, if only for an index that is dropped.
  private var isUnfinished = false
  /// The names of the dropped collections that still have records.
  private var unerased: [String] = []

  init(_ node: RegistryNode) throws {
    guard node.base.info.members > 0 else { return }
    do {
      definition = try node.records.definition()
      incomplete = try node.records.incompleteCollections().map(\.name)
      unerased = try node.records.unerasedCollections().map(\.name)
      isUnfinished = try node.records.needsReindex()
    } catch  where error is LogError || error is CannotApply {
      // The node's waits say what is missing.
    }
  }

  /// The definition, unless it is the built-in one of a registry.
  var own: Definition? { definition?.isBuiltIn == false ? definition : nil }
  var hasEntries: Bool { definition?.isRegistry != false }

  /// What messages call the database.
  var noun: String { hasEntries ? "registry" : "database" }

  var json: JSON {
    guard let definition else { return .null }
    return [
      "name": .string(definition.name), "version": .integer(Int64(definition.version)),
      "incomplete": .array(incomplete.map { .string($0) }),
      "programs": .array(definition.programFiles.map { .string($0) }),
    ]
  }

  /// What a change of the schema has left undone.
  var gaps: [(text: String, remedy: String)] {
    let indexes =
      incomplete.isEmpty && unerased.isEmpty && isUnfinished
      ? ["a dropped index has not been fully deleted yet"]
      : incomplete.map { "a new index of \($0) does not have all records yet" }
    return indexes.map {
      ($0, "to finish the schema change, run \(here: "registry-admin schema set") with the current schema")
    }
      + unerased.map(SchemaDropCommand.unerased)
  }
}

extension Definition {
  var title: String { "\(name), version \(version)" }

  /// The files that each member needs in the folder `programs` of its store.
  var programFiles: [String] { Set(programs.map(\.fileName)).sorted() }

  /// The paths of the programs that a store lacks.
  func missingPrograms(in directory: String) -> [String] {
    programFiles.map { StorePrograms.folder(ofStore: directory) + "/" + $0 }.filter { access($0, X_OK) != 0 }
  }

  /// A line for each file that is not the pinned one.
  func wrongPrograms(in directory: String) -> [String] {
    Set(programs.compactMap(StorePrograms(ofStore: directory).flaw)).sorted()
      .map { QuotedCommand.aimingAll(in: $0, at: .here) }
  }

  func warnOfMissingPrograms(in directory: String, hasPeers: Bool = false) {
    for line in wrongPrograms(in: directory) { Messages.warning(line) }
    let missing = missingPrograms(in: directory)
    for path in missing { Messages.warning("the executable \(path) is missing, and the database needs it") }
    if !missing.isEmpty { Messages.hint(hasPeers ? Self.fetchAdvice : Self.programAdvice) }
  }

  static let fetchAdvice =
    "\(here: "registry-admin fetch-programs") downloads pinned programs from other "
    + "members; copy a program that is not pinned to that path yourself"
  private static let programAdvice =
    "copy the executable into the programs folder of every member's store: a node "
    + "pauses when it reaches an operation whose program is missing"
}
