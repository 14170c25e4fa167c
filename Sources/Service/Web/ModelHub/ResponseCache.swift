import ByteCoding
import HTTP
import Synchronization

/// The last responses with small files of models, and to `HEAD` for any of their files. A fleet asks for the same ones again and
/// again, and the event loop answers them from here.
///
/// They are valid for one state of the store, so any commit ends them all: nothing here knows of branches, names or deletions.
/// Permissions are not cached, nor is a response that needs the confirmation of other nodes.
final class ResponseCache: Sendable {
  /// All of a plain request that its response depends on.
  struct Key: Hashable {
    let target: ExactText
    let isHead: Bool
    /// The server's address as the client knows it, and the owner that the client's token implies.
    let (base, owner): (String, String?)
    /// The limit of the client's token. A response is only given to tokens that may see the same models.
    let readPrefixes: [ExactText]?
  }

  private struct Content {
    var stamp: UInt64?
    var responses: [Key: CachedResponse] = [:]
    var byteCount = 0
  }

  static let fileByteCount: UInt64 = 128 << 10
  private static let totalByteCount = 8 << 20

  private let content = Mutex(Content())

  /// Whether a request may be for a whole file, without anything that asks for another response than the usual one.
  static func isPlain(_ head: HTTPRequest) -> Bool {
    (head.method == "GET" || head.method == "HEAD")
      && head.target.utf8.split(separator: UInt8(ascii: "/")).contains { $0.elementsEqual("resolve".utf8) }
      && ["Range", "If-None-Match", "Origin"].allSatisfy { head.fields[$0] == nil }
      && head.fields["Accept"]?.hasPrefix("text/html") != true
  }

  /// - Parameter stamp: the present state of the store.
  func response(for key: Key, at stamp: UInt64) -> CachedResponse? {
    content.withLock { content in
      if content.stamp != stamp { content = Content(stamp: stamp) }
      return content.responses[key]
    }
  }

  /// The stamp of the last lookup. Note it before reading the store for a response.
  var stamp: UInt64? { content.withLock { $0.stamp } }

  func insert(_ cached: CachedResponse, for key: Key, readAfter stamp: UInt64?) {
    let size = 2_048 + 3 * (key.target.text.utf8.count + key.base.utf8.count) + cached.response.body.count
    content.withLock { content in
      guard content.stamp == stamp, content.responses[key] == nil else { return }
      if content.byteCount + size > Self.totalByteCount { content = Content(stamp: stamp) }
      content.responses[key] = cached
      content.byteCount += size
    }
  }
}
