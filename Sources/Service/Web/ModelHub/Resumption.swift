import ByteCoding
import HTTP
import HubProtocol
import Models
import Registry
import Synchronization

/// Decides whether a client may have the rest of a file without saying whose beginning it has, as with `curl -C` and `wget -c`.
///
/// Only an id always means the same bytes. To refuse all other names would leave these programs no way to resume, so they are
/// refused where the name has meant other bytes at this node, or may have done so at any.
final class Resumption: Sendable {
  private static let rememberedCount = 100_000

  private let readerPool: StoreReaderPool
  /// For the hash of an address, that of the tag which was sent there; nil for several.
  private let sent = Mutex([Int: Int?]())

  init(_ readerPool: StoreReaderPool) { self.readerPool = readerPool }

  /// Call it for each request of a file, whose `ETag` is `tag`.
  func allows(
    _ head: HTTPRequest, _ name: String, _ typed: String, _ path: String, in revision: Revision, tag: String
  ) throws -> Bool {
    guard VersionID(text: typed) == nil else { return true }
    let address = [name, typed, path].map(ExactText.init).hashValue
    let hasChanged = sent.withLock { sent in
      if sent.count >= Self.rememberedCount { sent = [:] }
      let isSame = sent[address, default: tag.hashValue] == tag.hashValue
      sent.updateValue(isSame ? tag.hashValue : nil, forKey: address)
      return !isSame
    }
    guard head.fields["If-Range"] == nil, head.fields["Range"]?.hasSuffix("-") == true,
      case .part(let range) = ByteRange(head.fields["Range"], byteCount: .max), range.lowerBound > 0
    else { return true }
    return try !hasChanged && !readerPool.now { try $0.mayHaveHadAnother(path, at: typed, of: name, now: revision) }
  }
}

extension SignedRegistry {
  fileprivate func mayHaveHadAnother(_ path: String, at typed: String, of name: String, now: Revision) throws -> Bool {
    guard let ref = try notes.ref(name, typed == Self.head ? ModelOperation.main : typed) else { return false }
    // The name was that of another model, or has lost versions.
    guard try notes.newName(of: name) == nil, try notes.trash(of: name).isEmpty else { return true }
    guard !ref.isTag else { return false }
    guard case .own(let listing) = now else { return try notes.commits(of: name).contains { $0.commit != now.list.id } }
    // A branch can have named any version.
    let (hash, ids) = (try listing.file(path).hash, Set(try finished(name)))
    return try ids.contains { id in
      let version = try version(name, id)
      return version.parent.map(ids.contains) == false
        || version.files.contains { $0.hash != hash && $0.path.isExactly(path) }
    }
  }
}
