import ByteCoding
import HTTP
import HubProtocol
import Models
import Registry
import Synchronization

/// Decides whether a client may resume a download without `If-Range`, as `curl -C` and `wget -c` do.
///
/// Only a version id always names the same bytes, but refusing all branches and tags would keep these programs from
/// resuming. So a request is refused only if its URL has served other bytes at this node, or may have at any node.
final class Resumption: Sendable {
  private static let rememberedCount = 100_000

  private let readerPool: StoreReaderPool
  /// Maps the hash of each URL to the hash of the `ETag` served for it; nil once it has served several.
  private let sent = Mutex([Int: Int?]())

  init(_ readerPool: StoreReaderPool) { self.readerPool = readerPool }

  /// Returns false for a resumed download whose file may have changed since it began. Call it for every response that is
  /// not from the cache: it records `tag`, the `ETag`, to detect such changes.
  func allows(
    _ head: HTTPRequest, _ name: String, _ typed: String, _ path: String, in revision: Revision, tag: String
  ) throws -> Bool {
    guard GitID(text: typed) == nil else { return true }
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
    // If the name once belonged to another model, or has versions in the trash, the file may have differed.
    guard try notes.newName(of: name) == nil, try notes.trash(of: name).isEmpty else { return true }
    guard !ref.isTag else { return false }
    guard case .own(let listing) = now else {
      return try notes.commits(of: name).contains { $0.commit != now.list.id.key }
    }
    // The branch may have pointed to any version, including a deleted one.
    let (hash, ids) = (try listing.file(path).hash, Set(try finished(name)))
    return try ids.contains { id in
      let version = try version(name, id)
      return version.parent.map(ids.contains) == false
        || version.files.contains { $0.hash != hash && $0.path.isExactly(path) }
    }
  }
}
