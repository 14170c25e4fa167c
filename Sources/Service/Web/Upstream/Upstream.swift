import ByteCoding
import Corestore
package import Definitions
import HTTP
package import HubProtocol
import JSON
import Registry

/// Why the upstream does not give something. Each text goes on after its address.
package enum UpstreamFailure: Error, Equatable {
  case noModel(String), noRevision(String), gated(String)
  /// It may pass.
  case unavailable(String)
  /// It has answered, but nothing of that can be used.
  case wrong(String)

  package func text(of hub: WebAddress) -> String {
    switch self {
    case .noModel(let text), .noRevision(let text), .gated(let text), .unavailable(let text), .wrong(let text):
      "the upstream \(hub) \(text)"
    }
  }
}

/// # Upstream
///
/// Reads from another hub, which is a stranger: all that it sends has a limit, and is checked. The methods block.
package struct Upstream: Sendable {
  /// What the upstream says of a revision.
  package struct Information: Sendable {
    package let commit: VersionID
    let members: JSONObject

    package var isRestricted: Bool { HubSnapshot.isRestricted(members) }

    /// Whether it names other files than the list that was fetched first.
    package func contradicts(_ snapshot: HubSnapshot) -> Bool {
      members["siblings"]?.array.map { $0.contains { $0["rfilename"]?.string.map { snapshot[$0] == nil } == true } }
        == true
    }
  }

  private static let (maximumAnswerByteCount, maximumPageCount) = (64 << 20, 1_000)

  private let curl: Curl

  package init(_ curl: Curl) { self.curl = curl }

  package var address: WebAddress { curl.hub }

  package func information(_ name: String, _ revision: String) throws -> Information {
    var room = Self.maximumAnswerByteCount
    let path = "\(HubName.apiPath(of: name))/revision/\(RequestTarget.encode(revision))"
    guard !["", ".", ".."].contains(revision) else { throw UpstreamFailure.noRevision("has no such revision") }
    guard let members = try json(at: address(of: path), name, revision, &room).json.object,
      let commit = members["sha"]?.string.flatMap({ VersionID(text: $0) })
    else { throw UpstreamFailure.wrong("names no commit of \(HubName.id(of: name))") }
    guard commit == VersionID(text: revision) ?? commit else {
      throw UpstreamFailure.wrong("answers with the commit \(commit) for \(revision)")
    }
    return Information(commit: commit, members: members)
  }

  /// Fetches the list of all files.
  package func snapshot(_ name: String, _ information: Information) throws -> HubSnapshot {
    let path = "\(HubName.apiPath(of: name))/tree/\(information.commit)?recursive=true"
    var (next, room, files, pages) = (
      try Optional(address(of: path)), Self.maximumAnswerByteCount, [FileList.File](), Set<WebAddress>()
    )
    while let page = next {
      guard pages.insert(page).inserted, pages.count <= Self.maximumPageCount,
        files.count <= HubSnapshot.maximumFileCount
      else {
        throw HubSnapshot.tooLong
      }
      let (json, head) = try json(at: page, name, "\(information.commit)", &room)
      files += try HubSnapshot.files(in: json)
      next = try Self.nextPage(head).map { try curl.follow($0, from: head.address) }
    }
    let snapshot = try HubSnapshot(
      name: name, source: "\(address)/\(HubName.path(of: name))", commit: information.commit,
      time: SystemClock.milliseconds(),
      information: information.members, files: files)
    // Clients would keep a short list for ever.
    guard !information.contradicts(snapshot) else {
      throw UpstreamFailure.wrong("lists only some of the files of \(HubName.id(of: name))")
    }
    return snapshot
  }

  /// Gives `write` exactly the bytes of a file from `start` on, and goes on after a break as long as something arrives. The
  /// caller compares the hash.
  package func download(
    _ file: FileList.File, of snapshot: HubSnapshot, from start: UInt64 = 0, _ write: Curl.Sink
  ) throws {
    let path =
      "\(HubName.path(of: snapshot.name))/resolve/\(snapshot.commit)/\(RequestTarget.encode(file.path, keeping: "/"))"
    var (position, breakCount) = (start, 0)
    try withoutActuallyEscaping(write) { write in
      while position < file.byteCount {
        let before = position
        do {
          try curl.get(address(of: path), from: position) { head in
            let isPart = head.status == 206 && head["content-range"]?.hasPrefix("bytes \(position)-") == true
            guard head.status == 200 || isPart else { throw Self.failure(head, about: file.path, of: snapshot.name) }
            var skipped = isPart ? 0 : position
            return { bytes in
              let new = bytes.dropFirst(Int(min(skipped, UInt64(bytes.count))))
              skipped -= UInt64(bytes.count - new.count)
              guard new.count <= file.byteCount - position else { throw ContentCheck.mismatch(file) }
              try write(UnsafeRawBufferPointer(rebasing: new))
              position += UInt64(new.count)
            }
          }
          guard position == file.byteCount else { throw ContentCheck.mismatch(file) }
        } catch UpstreamFailure.unavailable where position > before && breakCount < 100 { breakCount += 1 }
      }
    }
  }

  private func address(of path: String) throws -> WebAddress {
    guard let whole = WebAddress("\(address)/\(path)") else {
      throw UpstreamFailure.noRevision("takes no address of this length")
    }
    return whole
  }

  private func json(
    at address: WebAddress, _ name: String, _ revision: String, _ room: inout Int
  ) throws -> (json: JSON, head: Curl.Head) {
    var (body, last) = ([UInt8](), Curl.Head?.none)
    try curl.get(address) { [room] head in
      last = head
      guard head.status == 200 else { throw Self.failure(head, revision: revision, of: name) }
      return { bytes in
        guard body.count + bytes.count <= room else { throw HubSnapshot.tooLong }
        body += bytes
      }
    }
    room -= body.count
    guard let last, let json = try? JSON(parsing: body) else {
      throw UpstreamFailure.wrong("does not answer as a hub does: that is not JSON")
    }
    return (json, last)
  }

  private static func nextPage(_ head: Curl.Head) -> String? {
    head.fields.filter { $0.name == "link" }.flatMap { $0.value.split(separator: "<") }.first { link in
      link.drop { $0 != ">" }.lowercased().split { !$0.isLetter }.contains("next")
    }.map { String($0.prefix { $0 != ">" }) }
  }

  private static func failure(_ head: Curl.Head, revision: String, of name: String) -> UpstreamFailure {
    let id = HubName.id(of: name)
    return switch (head.status, head["x-error-code"]) {
    case (404, "RevisionNotFound"): .noRevision("has no revision \(revision) of \(id)")
    // Without a token, the public hub does not tell a missing model from a private one.
    case (401, nil) where !isAboutToken(head), (401, "RepoNotFound") where !isAboutToken(head), (404, _):
      .noModel("has no \(HubName.noun(for: name)) \(id), or does not show it")
    default: failure(head, about: "the list of files", of: name)
    }
  }

  private static func isAboutToken(_ head: Curl.Head) -> Bool {
    head["x-error-message"]?.hasPrefix("Invalid credentials") == true
  }

  private static func failure(_ head: Curl.Head, about subject: String, of name: String) -> UpstreamFailure {
    let (id, wait) = (
      HubName.id(of: name), head["retry-after"].flatMap { UInt32($0) }.map { ", and asks to wait \($0) s" } ?? ""
    )
    return switch head.status {
    case _ where head["x-error-code"] == "GatedRepo":
      .gated("gives \(id) only with a token in --upstream-token whose owner has accepted its licence")
    case 401 where isAboutToken(head): .wrong("does not accept the token in --upstream-token, or needs one")
    case 429: .unavailable("has had too many requests (429)\(wait)")
    case 408, 500...: .unavailable("fails with the status \(head.status)\(wait)")
    default: .wrong("answers with the status \(head.status) for \(subject) of \(id)")
    }
  }
}
