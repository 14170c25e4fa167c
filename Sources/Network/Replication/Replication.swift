/// # Replication
///
/// How two peers exchange logs. Each log has its own channel on a muxed connection. On it, both sides announce the
/// blocks they have and want, request blocks, tree nodes and newer heads, and prove what they send. Both sides are
/// equal; there is no client and no server. All parts are state machines without I/O: ``CoreReplicator`` handles
/// one log with all its peers, ``CorePeer`` one of these peers on one connection, ``StoreReplicator`` all logs of a
/// store on all connections, and ``WakeupTopic`` the hints by which peers of a base tell each other which logs have
/// new blocks.
///
/// ## Channel
///
/// Protocol `hypercore/alpha` (alias `hypercore`), id = discovery key of the log. The OPEN carries
/// ``HandshakeMessage``: `uint flags (1 seeks) ‖ fixed32 capability`. The capability is a keyed hash of the core
/// key with the connection's handshake hash and the sender's role. A wrong one ends the connection, and before a
/// correct one arrives, a side sends nothing but its OPEN.
///
/// Messages (``MessageType``); all scalars are `uint`, and bytes after the known fields are ignored:
///
/// | type | message | body |
/// |---|---|---|
/// | 0 | sync | flags (1 canUpgrade, 2 uploading, 4 downloading, 8 hasManifest, 16 allowPush), fork, length, remoteLength |
/// | 1 | request | flags, id, fork, parts: `RequestMessage` |
/// | 2 | cancel | request id |
/// | 3 | data | flags, request id, fork, parts: `DataMessage` |
/// | 4 | noData | request id, flags (1 reason), reason (1 not available, 2 invalid request) |
/// | 5, 6 | want, unwant | start, length, flags (1 any) when not zero |
/// | 7 | bitfield | start (a multiple of 32), uint32 array |
/// | 8 | range | flags (1 drop, 2 the length is 1), start, length |
/// | 9 | extension | name (empty repeats the previous one), payload |
///
/// ## Announcements
///
/// A side starts with *sync* and, if it has the first blocks, with *range* {0, contiguous length}. It sends sync
/// again when its length, fork or manifest changes, and in answer to a sync from a peer that is shorter on the same
/// fork. In it, remoteLength repeats the peer's length, and canUpgrade says whether the upgrade from there can be
/// proven. A side requests an upgrade only from a peer that offers it from exactly the requester's length. So both
/// sides must repeat the other's length before they can expect requests.
///
/// New blocks are announced with *range*: the whole log once it is complete at a length, the newest 256 blocks to
/// every peer, and others to peers that *want* their area. Dropped blocks are announced with the drop flag. The
/// answer to a want is one *bitfield* for each 2^21 blocks, or a range if that is enough. Ranges name no fork: they
/// describe the sender's log at that point of the stream.
///
/// With ``ReplicationSettings/pushesNewBlocks``, the writer of a log sends new blocks at once, before it announces them,
/// to every peer that follows the log and sets the flag 16 in its sync. Other holders of these blocks announce them up
/// to 100 ms later to peers that have not requested any from them lately.
///
/// When neither side is downloading, either of them closes the channel.
///
/// ## Requests
///
/// A request has an id, a fork, and any of these parts: a block or a node with the number of siblings to send, a
/// byte offset, a newer head, the manifest. Answers may come in any order. *noData* frees the id; a block that was
/// not available is requested from that peer again only after the peer announces it again. A newer head is
/// requested from one peer at a time, with the newest block if that is wanted. Blocks are requested from many peers
/// at once, in order; each peer has a window that grows with its answers. An idle peer is asked for blocks that
/// another peer has not sent for a second.
///
/// The requested siblings lead to the next node that is known *or that comes with a block requested from the same
/// peer just before* (`CorePeer.levels`). So a whole log is transferred with one node for each block, in any number
/// of requests. An answer that depends on a node still on its way waits for it.
///
/// Everything that arrives with one read is checked and stored in one transaction (``CoreReplicator/flush()``). An
/// invalid proof is dropped. Its sender gets no more requests, except one for a proof of the common length, with
/// request id 0: two valid signatures for one length and fork are a conflict. Then the log is frozen, every peer at
/// that fork gets our proof, unrequested and with request id 0, and the channels are closed. The peers do the same.
///
/// A peer with a higher fork is asked for its head from length 0, {0, its length}. Then requests for hashes,
/// starting at the first differing root, find the blocks that both histories share. The log is truncated to these
/// and takes over the new head (`Reorg`).
///
/// ## Answers
///
/// If a block is not stored or the fork differs, the answer is noData 1, or the manifest alone if it was requested
/// and is known. An invalid request gets noData 2 after 200 ms; from the second one on after 500 ms, from the fifth
/// 1 s, from the 40th 5 s. The 64th ends the connection. Requests with a higher priority are answered first, the
/// newest of them before older ones. A frozen log answers no requests for blocks:
/// these go through another channel (`FrozenBlocks`).
///
/// ## Limits
///
/// There are limits for requests in flight and their bytes, waiting requests of a peer, wants, pages of bitfields,
/// stored answers and bytes on a carrier (``ReplicationSettings``). Anything above a limit waits, is dropped, or
/// ends the connection. ``CoreReplicationStatus/Wait`` names what a log waits for.
///
/// Source: docs/reference/formats/wire.md §5 to §11.
public enum Replication {
  /// The protocol's name in a muxer. The id is the log's discovery key.
  public static let protocolName = "hypercore/alpha"
  /// An alternative name under which the other side may open the same channel.
  public static let protocolAlias = "hypercore"
}
