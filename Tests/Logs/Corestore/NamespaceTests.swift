import CompactEncoding
import Glibc
import Hypercore
import TestSupport
import Testing

@testable import Corestore

@Suite struct NamespaceTests {
  @Test func namespacesKeepTheirNames() throws {
    let folder = TemporaryDirectory()
    let store = try Corestore(directory: folder.path)
    let child = store.namespace("site1").namespace([0xff, 0x2f])
    #expect(try store.path(ofNamespace: child.namespace) == nil)
    _ = try child.get(name: "kitchen")
    let other = store.namespace("other")
    try other.setAlias("pantry", for: child.get(name: "kitchen"))
    let reader = try Corestore(directory: folder.path, options: StoreOptions(isReadOnly: true))
    #expect(try reader.path(ofNamespace: child.namespace) == [Array("site1".utf8), [0xff, 0x2f]])
    #expect(try reader.path(ofNamespace: other.namespace) == [Array("other".utf8)])
    #expect(try reader.path(ofNamespace: store.namespace) == [])
  }

  /// Application values whose keys look the same stay separate, in memory and on disk.
  @Test(arguments: [false, true]) func userDataKeysAreComparedByTheirBytes(isOnDisk: Bool) throws {
    let folder = TemporaryDirectory()
    let store = try isOnDisk ? Corestore(directory: folder.path) : Corestore.inMemory()
    let log = try store.get(name: "a")
    try log.setUserData("caf\u{e9}", [1])
    try log.setUserData("cafe\u{301}", [2])
    #expect(try log.userData("caf\u{e9}") == [1])
    #expect(try log.userData("cafe\u{301}") == [2])
  }
}
