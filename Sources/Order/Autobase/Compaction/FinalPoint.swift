import AutobaseOrder
package import ByteCoding
import Hyperbee
package import Hypercore

/// A signed state of a base, at which its views and logs can be cut.
package struct FinalPoint {
  /// What the state has ordered of a writer's log.
  package struct Log {
    package let key: Fixed32
    package let length: UInt64
    /// The blocks before that length which members and new nodes still read, for signatures and the key of the system core.
    package let needed: Set<UInt64>
    /// The operations in them.
    package let values: [[UInt8]]
  }

  /// It begins with the state before, since a forced replacement of the indexers repeats the step from there.
  package let systemCut: Cut
  package let viewLength: UInt64
  private let systemLength: UInt64

  /// The newest one in which a view has at most `length` blocks; nil if there is none after the last cut.
  package init?(_ base: Autobase, view: View, atMost length: UInt64) throws {
    let (system, old) = (base.system, base.system.view.cut)
    func first(_ ends: some Sequence<UInt64>, where fits: (SystemInfo) -> Bool = { _ in true }) throws -> UInt64? {
      try ends.first { try SystemView.info(at: $0, system.bee).map(fits) == true }
    }
    let ends = stride(from: min(system.view.signedLength, base.indexedLength), through: max(old.state, 2), by: -1)
    guard let end = try first(ends, where: { $0.length(of: view) <= length }),
      let before = try first(ends.lazy.drop { $0 >= end })
    else { return nil }
    (systemCut, systemLength) = (Cut(start: before - 1, state: before), end)
    viewLength = try system.info(at: end).length(of: view)
  }

  /// Fewer of their blocks are needed once the writers have gone on.
  package func logs(_ base: Autobase) throws -> [Log] {
    let signed = min(base.system.view.signedLength, base.indexedLength)
    // A log that is not stored needs its cut, too: the node may be about to fetch it.
    let members = try base.system.allMembers(at: systemLength).filter {
      try base.storage.isStored($0.key) || $0.member.length > 0 && !base.storage.isReadOnly
    }
    return try members.map { key, member in
      let (messages, newest) = (try base.messages(of: key), try base.system.member(key, at: signed)?.length ?? 0)
      var read: [UInt64: [UInt8]?] = [:]
      // A node that has skipped this part has nothing to keep of it.
      _ = try? CheckpointState(at: min(newest, messages.length)) { length in
        let message = try messages.message(length)
        if length <= member.length { read[length - 1] = .some(message.value) }
        return message
      }
      // JavaScript nodes begin with the founder's first block.
      let needed = Set(read.keys).union(key == base.key ? [0] : [])
      return Log(key: key, length: member.length, needed: needed, values: read.values.compactMap(\.self))
    }
  }
}
