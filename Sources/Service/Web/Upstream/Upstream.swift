import ByteCoding
import Corestore
package import Definitions
import HTTP
package import HubProtocol
import JSON
import Registry
import Synchronization

/// # Upstream
///
/// Reads from another hub, which is a stranger: all that it sends has a limit, and is checked. The methods block.
package final class Upstream: Sendable {
  /// What the upstream says of a revision.
  package struct Information: Sendable {
    package let id: GitID
    let members: JSONObject
    /// The paths of all files; nil if it names none, or one that git cannot have.
    package let paths: [String]?

    init(id: GitID, members: JSONObject) {
      let named = members["siblings"]?.array?.compactMap { $0["rfilename"]?.string }
      (self.id, self.members) = (id, members)
      paths = named?.allSatisfy(HubSnapshot.isRelative) == true ? named : nil
    }

    /// The commit's id within the registry.
    package var commit: VersionID { id.key }
    package var isRestricted: Bool { HubSnapshot.isRestricted(members) }

    /// Whether it names other files than the list that was fetched first.
    package func contradicts(_ snapshot: HubSnapshot) -> Bool {
      members["siblings"]?.array.map { $0.contains { $0["rfilename"]?.string.map { snapshot[$0] == nil } == true } }
        == true
    }
  }

  /// A branch or a tag.
  package struct Ref: Sendable {
    /// The lists in the answer to `refs`.
    package static let kinds = ["branches", "tags", "converts", "pullRequests"]

    package let kind, name, path: String
    package var commit: GitID

    package init(kind: String, name: String, path: String? = nil, commit: GitID) {
      (self.kind, self.name, self.commit) = (kind, name, commit)
      self.path = path ?? "refs/\(kind == "tags" ? kind : "heads")/\(name)"
    }
  }

  package struct Counts: Sendable {
    package var (requests, bytes) = (UInt64(0), UInt64(0))
    package var failures: [String: UInt64] = ["unavailable": 0, "limited": 0, "refused": 0, "wrong": 0]
  }

  private static let (maximumAnswerByteCount, maximumPageCount) = (64 << 20, 1_000)

  private let curl: Curl
  private let counted = Mutex(Counts())
  /// When the rate limits end. The public hub has one for files, and one for the rest.
  private let limitEnds = Mutex((file: UInt64(0), api: UInt64(0)))

  package init(_ curl: Curl) { self.curl = curl }

  package var address: WebAddress { curl.hub }
  package var counts: Counts { counted.withLock { $0 } }

  // MARK: Commits

  package func information(_ name: String, _ revision: String, _ retry: Retry) throws -> Information {
    var room = Self.maximumAnswerByteCount
    let path = "\(HubName.apiPath(of: name))/revision/\(RequestTarget.encode(revision))"
    guard !["", ".", ".."].contains(revision) else { throw UpstreamFailure.noRevision("has no such revision") }
    let members = try json(at: address(of: path), name, revision, retry, &room).json.object
    if let algorithm = members?["hashAlgorithm"]?.string, !["sha1", "sha256"].contains(algorithm) {
      throw UpstreamFailure.unsupported(
        "cannot mirror \(HubName.id(of: name)): the upstream computes its ids with the "
          + "hashAlgorithm \(algorithm.prefix(20)), but mirrors support only sha1 and sha256"
      )
    }
    guard let members, let id = members["sha"]?.string.flatMap({ GitID(text: $0) }) else {
      throw UpstreamFailure.wrong("sent no commit id for \(HubName.id(of: name))")
    }
    guard GitID(text: revision) == nil || id.begins(with: revision) else {
      throw UpstreamFailure.wrong("answered a request for the commit \(revision) with the different commit \(id)")
    }
    return Information(id: id, members: members)
  }

  /// Fetches the list of all files.
  package func snapshot(_ name: String, _ information: Information, _ retry: Retry) throws -> HubSnapshot {
    let path = "\(HubName.apiPath(of: name))/tree/\(information.id)?recursive=true"
    var (next, room, files, pages) = (
      try Optional(address(of: path)), Self.maximumAnswerByteCount, [FileList.File](), Set<WebAddress>()
    )
    while let page = next {
      guard pages.insert(page).inserted, pages.count <= Self.maximumPageCount,
        files.count <= HubSnapshot.maximumFileCount
      else {
        throw HubSnapshot.tooLong
      }
      let (json, head) = try json(at: page, name, "\(information.id)", retry, &room)
      files += try HubSnapshot.files(in: json)
      next = try Self.nextPage(head).map { try curl.follow($0, from: head.address) }
    }
    let snapshot = try snapshot(name, information, files)
    if snapshot.storableFiles.isEmpty, let obstacle = files.first.flatMap({ HubSnapshot.obstacle(toStoring: $0.path) })
    {
      throw obstacle
    }
    // Clients would keep a short list for ever.
    guard !information.contradicts(snapshot) else {
      throw UpstreamFailure.wrong("sent two lists of the files of \(HubName.id(of: name)) that contradict each other")
    }
    return snapshot
  }

  /// A commit with only the file at `path` in its list, if there is one. It must not be stored.
  package func excerpt(_ name: String, _ information: Information, path: String?) throws -> HubSnapshot {
    guard let path else { return try snapshot(name, information, []) }
    var room = 1 << 20
    let answer = try json(
      at: address(of: "\(HubName.apiPath(of: name))/paths-info/\(information.id)"),
      form: "paths=" + RequestTarget.encode(path), name, "\(information.id)", .brief, &room)
    let files = try HubSnapshot.files(in: answer.json).filter { $0.path.isExactly(path) }
    // Clients remember forever that a file is missing.
    guard !files.isEmpty || information.paths?.contains(path) == false else {
      throw UpstreamFailure.wrong("sent no information about the file \(path)")
    }
    return try snapshot(name, information, files)
  }

  private func snapshot(_ name: String, _ information: Information, _ files: [FileList.File]) throws -> HubSnapshot {
    try HubSnapshot(
      name: name, source: "\(address)/\(HubName.path(of: name))", id: information.id,
      time: SystemClock.milliseconds(), information: information.members, files: files)
  }

  package func refs(_ name: String, _ retry: Retry) throws -> [Ref] {
    var room = 4 << 20
    let lists = try json(at: address(of: HubName.apiPath(of: name) + "/refs?include_prs=1"), name, "", retry, &room)
      .json
    let flaw = UpstreamFailure.wrong("did not send a valid list of branches")
    guard lists["branches"]?.array != nil else { throw flaw }
    return try Ref.kinds.flatMap { kind in
      try (lists[kind]?.array ?? []).map { item in
        guard let name = item["name"]?.string,
          let commit = item["targetCommit"]?.string.flatMap({ GitID(text: $0) })
        else { throw flaw }
        return Ref(kind: kind, name: name, path: item["ref"]?.string, commit: commit)
      }
    }
  }

  // MARK: Files

  /// Gives `write` exactly the bytes of a range, and resumes after a break. The caller compares the hash.
  package func download(
    _ range: Range<UInt64>, of file: FileList.File, in snapshot: HubSnapshot, _ retry: Retry, _ write: Curl.Sink
  ) throws {
    if let obstacle = ContentCheck.obstacle(toChecking: file) { throw obstacle }
    let path = "resolve/\(snapshot.id)/\(RequestTarget.encode(file.path, keeping: "/"))"
    let home = try address(of: "\(HubName.path(of: snapshot.name))/\(path)")
    // Resuming at the host of the file needs neither the hub nor its quota. After a failure, the two take turns.
    var (rest, span, source, failureCount) = (range, Int.max, home, 0)
    try withoutActuallyEscaping(write) { write in
      try retry.run(progress: { rest.lowerBound - range.lowerBound }) {
        defer { failureCount += 1 }
        while case let part = rest.prefix(span), !part.isEmpty {
          let address = failureCount > 0 && failureCount.isMultiple(of: 2) ? home : source
          let end = span < .max || part.upperBound < file.byteCount ? "\(part.upperBound - 1)" : ""
          let request = Curl.Request.file(
            range: part.lowerBound == 0 && end.isEmpty ? nil : "\(part.lowerBound)-\(end)",
            isImpatient: retry.isForClients && failureCount < 3)
          do {
            try receive(part, of: file, in: snapshot, request, to: address) { [self] bytes, origin in
              try write(bytes)
              (rest, source, failureCount) = (rest.dropFirst(bytes.count), origin, 0)
              counted.withLock { $0.bytes += UInt64(bytes.count) }
            }
          } catch let interruption as Interruption {
            if interruption == .otherSize { throw ContentCheck.mismatch(file) }
            if interruption == .tooLong { (span, source) = (min(part.count / 4, 1 << 30), home) }
          } catch let failure as UpstreamFailure where !failure.isTemporary && address != home {
            // The hub's redirects expire.
            source = home
          }
        }
      }
    }
  }

  private enum Interruption: Error {
    /// The public hub's host of files refuses to send more than 50 GB at once.
    case tooLong
    /// The upstream ignores the end of the range.
    case complete
    case otherSize
  }

  /// Gives `write` a range, or the beginning of it if the upstream shortens it.
  private func receive(
    _ range: Range<UInt64>, of file: FileList.File, in snapshot: HubSnapshot, _ request: Curl.Request,
    to address: WebAddress, _ write: @escaping (UnsafeRawBufferPointer, _ origin: WebAddress) throws -> Void
  ) throws {
    var (position, isPart) = (UInt64(0), false)
    try send(request, to: address) { [curl] head in
      isPart = head.status == 206 && head["content-range"]?.hasPrefix("bytes \(range.lowerBound)-") == true
      guard head.status == 200 || isPart else {
        if [400, 413, 416].contains(head.status), range.count > 256 << 10 { throw Interruption.tooLong }
        throw curl.failure(head, about: "the file \(file.path)", of: snapshot.name)
      }
      let size = head[isPart ? "content-range" : "content-length"]?.split(separator: "/").last.flatMap { UInt64($0) }
      guard size ?? file.byteCount == file.byteCount else { throw Interruption.otherSize }
      position = isPart ? range.lowerBound : 0
      return { bytes in
        let start = position
        position += UInt64(bytes.count)
        guard position <= file.byteCount else { throw Interruption.otherSize }
        if case let new = (start..<position).clamped(to: range), !new.isEmpty {
          try write(
            UnsafeRawBufferPointer(rebasing: bytes.dropFirst(Int(new.lowerBound - start)).prefix(new.count)),
            head.address)
        }
        if position > range.upperBound { throw Interruption.complete }
      }
    }
    // Without a length in the header, a broken connection looks like the end.
    guard isPart ? position > range.lowerBound : position >= range.upperBound else {
      throw UpstreamFailure.unavailable("stopped sending before the end of \(file.path)")
    }
  }

  // MARK: Requests

  /// Sends nothing while a rate limit lasts.
  private func send(
    _ request: Curl.Request, to address: WebAddress, _ open: @escaping (Curl.Head) throws -> Curl.Sink
  ) throws {
    let (isFile, now) = ({ if case .file = request { true } else { false } }(), Retry.now)
    if case let end = limitEnds.withLock({ isFile ? $0.file : $0.api }), end > now, address.origin == curl.hub.origin {
      throw UpstreamFailure.limited(seconds: (end - now + 999) / 1_000)
    }
    counted.withLock { $0.requests += 1 }
    do { try curl.send(request, to: address, open) } catch let failure as UpstreamFailure {
      if case .limited(let seconds) = failure, case let end = Retry.now + seconds * 1_000 {
        limitEnds.withLock { if isFile { $0.file = end } else { $0.api = end } }
      }
      count(failure)
      throw failure
    }
  }

  /// Adds a failure to ``counts``. The caller does this for wrong bytes, which only it can tell.
  package func count(_ failure: UpstreamFailure) {
    let kind: String
    switch failure {
    case .noModel, .noRevision, .unsupported: return
    case .unavailable: kind = "unavailable"
    case .limited: kind = "limited"
    case .gated, .misconfigured: kind = "refused"
    case .wrong: kind = "wrong"
    }
    counted.withLock { $0.failures[kind, default: 0] += 1 }
  }

  private func address(of path: String) throws -> WebAddress {
    guard let whole = WebAddress("\(address)/\(path)") else {
      throw UpstreamFailure.noRevision("cannot be asked, because the request's URL would be too long")
    }
    return whole
  }

  private func json(
    at address: WebAddress, form: String? = nil, _ name: String, _ revision: String, _ retry: Retry, _ room: inout Int
  ) throws -> (json: JSON, head: Curl.Head) {
    var (body, last) = ([UInt8](), Curl.Head?.none)
    try retry.run {
      try send(.api(form: form), to: address) { [curl, room] head in
        (body, last) = ([], head)
        guard head.status == 200 else { throw curl.failure(head, revision: revision, of: name) }
        return { bytes in
          guard body.count + bytes.count <= room else { throw HubSnapshot.tooLong }
          body += bytes
        }
      }
    }
    room -= body.count
    guard let last, let json = try? JSON(parsing: body) else {
      throw UpstreamFailure.wrong("does not answer like a hub: its response is not JSON")
    }
    return (json, last)
  }

  private static func nextPage(_ head: Curl.Head) -> String? {
    head.fields.filter { $0.name == "link" }.flatMap { $0.value.split(separator: "<") }.first { link in
      link.drop { $0 != ">" }.lowercased().split { !$0.isLetter }.contains("next")
    }.map { String($0.prefix { $0 != ">" }) }
  }
}
