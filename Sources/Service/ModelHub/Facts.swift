import Basics
import ByteCoding
import HTTP
import HubProtocol
import JSON
import Models
import Registry
import RegistryNode

/// Answers what the signed view alone tells.
struct Facts {
  private static let pageSize = 100
  /// How many models a request looks at.
  private static let scanCount = 5_000
  /// A list that ignored one of these would be wrong.
  private static let unknownFilters = [
    "filter", "pipeline_tag", "library", "language", "apps", "inference", "inference_provider", "num_parameters",
    "gated",
    "sort",
  ]

  private let request: HubRequest
  private let shelf: Shelf

  init(_ request: HubRequest, _ shelf: Shelf) { (self.request, self.shelf) = (request, shelf) }

  private static func model(_ name: String, _ id: VersionID, _ version: ModelVersion) -> JSONObject {
    JSONObject([
      ("id", .string(name)), ("modelId", .string(name)), ("sha", .string("\(id)")),
      ("author", name.contains("/") ? .string(String(name.prefix { $0 != "/" })) : .null),
      ("lastModified", time(version)), ("private", false), ("gated", false), ("disabled", false), ("tags", .array([])),
      ("downloads", 0), ("likes", 0),
    ])
  }

  /// A publisher chooses the time, and clients fail on years of five digits.
  private static func time(_ version: ModelVersion) -> JSON {
    .string(timeText(milliseconds: min(version.time, 1 << 47)))
  }

  func information(_ name: String, _ revision: String) throws {
    let listing = try shelf.listing(name, revision)
    var object = Self.model(name, listing.id, listing.version)
    object["siblings"] = listing.siblings(withSizes: request.isSet("blobs"))
    request.answer(.object(object))
  }

  func paths(_ name: String, _ revision: String) throws {
    let body = try request.body()
    let form = try? RequestTarget("?" + String(decoding: body, as: UTF8.self)).parameters.filter { $0.name == "paths" }
    let paths = Set(
      exactly: (try? JSON(parsing: body))?["paths"]?.array?.compactMap(\.string) ?? form?.map(\.value) ?? [])
    request.answer(try shelf.listing(name, revision).items { paths.contains($0) })
  }

  func refs(_ name: String) throws {
    let refs = try shelf.read { registry in
      try registry.require(name)
      return try registry.notes.refs(of: name)
    }
    func list(_ kind: String) -> JSON {
      .array(
        refs.filter { $0.isTag == (kind == "tags") }.map {
          ["name": .string($0.name), "ref": .string("refs/\(kind)/\($0.name)"), "targetCommit": .string("\($0.id)")]
        })
    }
    request.answer(["branches": list("heads"), "tags": list("tags"), "converts": [], "pullRequests": []])
  }

  func commits(_ name: String, _ revision: String) throws {
    let (commits, next) = try shelf.read(naming: revision) { registry in
      var (commits, next) = ([JSON](), Optional(try registry.resolve(name, request["cursor"] ?? revision)))
      // The history ends at a version that was deleted.
      while let id = next.take(), let version = try registry.notes.version(name, id) {
        guard commits.count < Self.pageSize else { return (commits, Optional(id)) }
        let title = version.message.prefix { !$0.isNewline }
        commits.append([
          "id": .string("\(id)"), "title": .string(String(title)),
          "message": .string(String(version.message.dropFirst(title.count).drop(while: \.isNewline))),
          "date": Self.time(version), "authors": [["user": .string(version.author)]],
        ])
        next = version.parent
      }
      return (commits, nil)
    }
    request.answer(
      .array(commits), at: "api/models/\(name)/commits/\(next?.description ?? "")", next: next?.description)
  }

  func models() throws {
    if let filter = Self.unknownFilters.first(where: { request[$0] != nil }) {
      throw HubError.bad("this server lists models by author and search alone, not by \(filter)")
    }
    let limit = min(max(request["limit"].flatMap { Int($0) } ?? .max, 1), 10 * Self.pageSize)
    let (owner, words) = (request["author"], request["search"]?.lowercased().split(separator: " ") ?? [])
    var (models, last) = ([JSON](), request["cursor"])
    try shelf.read { registry in
      for _ in 0..<Self.scanCount where models.count < limit {
        last = try registry.notes.name(after: last)
        guard let name = last else { return }
        guard HubName.isValid(name), owner.map({ name.hasPrefix($0 + "/") }) ?? true,
          words.allSatisfy({ name.lowercased().contains($0) }),
          let id = try registry.notes.ref(name, ModelOperation.main)?.id, let version = try? registry.version(name, id)
        else { continue }
        models.append(.object(Self.model(name, id, version)))
      }
    }
    request.answer(.array(models), at: "api/models", next: last)
  }

  /// What the page shows. No other hub has this path.
  func versions(_ name: String) throws {
    let holders = try shelf.access(for: request.caller).holders()
    let start = max(request["cursor"].flatMap { Int($0) } ?? 0, 0)
    let (page, count) = try shelf.read { registry in
      try registry.require(name)
      let all = try registry.finished(name).map { (time: try registry.version(name, $0).time, id: $0) }.sorted(by: >)
      guard !all.isEmpty else { throw HubError.noRevision("\(name) has no versions; \(SignedRegistry.pinning(name))") }
      let refs = Dictionary(grouping: try registry.notes.refs(of: name), by: \.id)
      let page = try all.dropFirst(start).prefix(Self.pageSize).map { _, id -> JSON in
        let version = try registry.version(name, id)
        let before = try version.parent.map { try registry.notes.version(name, $0)?.files } ?? []
        func names(isTag: Bool) -> JSON {
          .array(refs[id, default: []].filter { $0.isTag == isTag }.map { .string($0.name) })
        }
        return [
          "id": .string("\(id)"), "parent": version.parent.map { .string("\($0)") } ?? .null,
          "tags": names(isTag: true),
          "branches": names(isTag: false), "time": Self.time(version), "author": .string(version.author),
          "message": .string(version.message), "files": .count(version.files.count), "size": .count(version.byteCount),
          "copies": .count(try registry.notes.standing(name, id).map { holders.count($0) } ?? 0),
          "changes": before.map { Self.summary(version.changes(since: $0)) } ?? .null,
        ]
      }
      return (page, all.count)
    }
    request.answer(
      ["needed": .count(holders.needed), "versions": .array(page)], at: "api/models/\(name)/versions",
      next: count - page.count > start ? "\(start + page.count)" : nil)
  }

  private static func summary(_ changes: [ModelVersion.Change]) -> JSON {
    func count(_ kind: ModelVersion.Change.Kind) -> JSON { .count(changes.count { $0.kind == kind }) }
    return [
      "added": count(.add), "changed": count(.change), "removed": count(.remove),
      "first": .array(changes.prefix(20).map { ["change": .string($0.kind.rawValue), "path": .string($0.path)] }),
    ]
  }
}
