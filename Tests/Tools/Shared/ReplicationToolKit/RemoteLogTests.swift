import ByteCoding
import Testing

@testable import Replication
@testable import ReplicationToolKit

@Suite struct RemoteLogTests {
  /// A short exchange can end between two looks at the peers. Only the length that the peer has told is left then.
  @Test(arguments: [0, 4] as [UInt64]) func aPeerThatHasLeftHadTheLogIfItHasToldALength(length: UInt64) throws {
    let key = try #require(Fixed32([UInt8](repeating: 1, count: 32)))
    var remote = RemoteLog()
    remote.note(
      CoreReplicationStatus(
        key: key, length: length, contiguousLength: length, fork: 0, remoteLength: 0, newestFork: 0,
        newestForkLength: length, outdatedLength: 0, isFrozen: false, peers: [], waits: []))
    #expect(remote.isKnown == (length > 0))
  }
}
