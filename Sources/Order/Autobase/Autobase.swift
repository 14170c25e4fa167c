@_exported public import AutobaseOrder
public import ByteCoding
import HypercoreCrypto

/// One peer's copy of a base: it reads the logs of all writers it knows, orders their nodes, applies them to views,
/// and writes its own log.
///
/// A synchronous state machine over a store. It works only when called, to process new blocks (``advance()``) or to
/// write (``append(_:)-(UInt8)``), and does each call's work in one transaction. Several processes may open the
/// same base: each call first picks up what other processes wrote. Use an instance from one thread at a time.
///
/// A base has many writers and one order. Every writer appends *oplog messages* to its own log; each message names the graph
/// heads that its writer knew. Some writers are *indexers*: their nodes are also votes. Every peer orders the same
/// graph in the same way, *applies* the values in that order to *views* (which are logs too), and indexers sign the
/// part of the views that can no longer change.
///
/// | core | is |
/// |---|---|
/// | writer | a log with one signer, holding ``OplogMessage``s; the key of the first one, the *bootstrap writer*, is the base's key |
/// | `_system` | a Hyperbee: members, indexers, heads, views (``SystemInfo``, ``Member``) |
/// | `_encryption` | empty unless the indexers were replaced by force: then an ``EncryptionDescriptor`` for each time |
/// | user views | one for each view name, written by `apply` |
///
/// ## The graph
///
/// A *node* is one message, named by its writer's core key and its 1-based *length* in that log. It enters the
/// graph only after all nodes it references; an atomic batch enters as a whole. It depends on the nodes in its
/// heads and on the previous node in its own log, unless these are indexed. Its *clock* says how much of each
/// active indexer's log it has seen above the indexed part: the maximum of its dependencies' clocks, and its own
/// length if an indexer wrote it.
///
/// ## Order inside a set
///
/// The lexicographically smallest topological order: among the nodes whose predecessors are placed, the one with
/// the smallest (core key, length) is next. A new node is inserted after its last dependency, then moved up past
/// every smaller node. *Optimistic* nodes (of writers that are not members) move to directly before the first node
/// that references them.
///
/// ## What is final
///
/// With n indexers a majority is ⌊n/2⌋ + 1. A node *sees* t when its clock includes it; it is *strictly newer* than t
/// when it sees t and nothing that could compete with t: for every indexer, its first node after what t has seen sees t
/// too, or is unseen. The *votes* for t are t and each other indexer's first node after what t has seen, if it is
/// strictly newer. An oldest open node t of an indexer is final when a majority votes for it and either
///
/// * a majority of indexers each have a node that is strictly newer than t and sees a majority of the votes, or
/// * every indexer's newest node is strictly newer than t.
///
/// When no oldest node is final but a *merge* is (a node that joins branches of indexers), walk down from it: while
/// it has seen a tail or merge that is final as far as it can know, continue with that one. A tail reached this way
/// is final; otherwise all tails it has seen become final together. Each final group includes all its ancestors, of
/// any writer, sorted among themselves; groups never mix. ``NodeOrder`` does this for a list of messages,
/// and ``OrderHistory`` explains why each node is where it is.
///
/// ## Applying
///
/// The ordered list is *indexed* nodes, then the provisional *tip*. When the order of the tip changes, views are
/// truncated to the last unchanged node and everything after it is applied again. While the same values follow each
/// other as before, because only votes have moved, the blocks that `apply` made of them stay. For each node (or atomic batch),
/// the system records the new head, `apply` gets the values, and the system view is flushed once: first the changed
/// member records, then the info. So the info at a system length L is the value of block L − 1, and all peers agree
/// on the system length after each node. Values of removed writers are not applied; their nodes become heads when a
/// member's node depends on them.
///
/// ## Keys of views
///
/// See ``ViewIdentity``. Before the first node is applied, a view's core has no signers. The first applied node
/// makes the bootstrap writer an indexer. That node, and every later one that changes the list of indexers, moves
/// all views to cores with new manifests once it is indexed. The prologue of a new manifest is the content of the
/// view at that moment. Voting then starts again with the new list.
///
/// ## Signatures
///
/// An indexer signs each view's tree at the indexed length and puts the signatures into the last block it appends
/// (``Checkpoint``); other blocks point to that one. Any peer that has the signatures of a quorum combines them
/// into the cores' multi-signature, at the longest system length that a quorum has signed.
///
/// An indexer acknowledges the nodes of other writers by a node without a value, while values are open and its vote
/// is missing (``Autobase/needsAck(isStalled:)``). Two indexers that always answer at the same moment do not
/// converge, so each waits for a random time: ``AckTimer`` and ``Acknowledger`` decide when to check.
///
/// ## Replicating
///
/// ``Autobase/wantedCores`` lists the cores to replicate. Writers' logs are downloaded completely and in order;
/// views are computed locally and only served. With many writers, a peer follows only indexers, heads and writers
/// with new nodes. Peers announce those to each other (``Autobase/announcement``, ``Autobase/hint(_:)``), and a
/// base remembers writers whose new nodes are not final yet. It closes idle writers when too many are open.
///
/// ## Fast-forward to a signed state
///
/// A base that is at least 16 system blocks behind the signed state does not apply all nodes up to there. It
/// fetches the signed heads of the system core and of the views, the info, the records of indexers and heads, and
/// the last block of every core, then moves its views there in one transaction (``Autobase/fastForward(now:)``). In
/// the same way it reaches a later system core, and the first one if it knows only its key (docs/reference/formats/chain.md).
/// A base that does not write fetches the other blocks of views afterwards; until they are stored,
/// ``Autobase/advance()`` may have to wait for one that `apply` reads. ``Autobase/orderHistory(keptBytes:)`` also
/// begins after such a state if older nodes are not stored.
///
/// ## Replacing the indexers by force
///
/// When the quorum is lost for good, `apply` may name other members and a final system length
/// (``ApplyHost/fork(indexers:from:)``). The views are truncated to that length and move to cores signed by the new
/// indexers. The last flush of the system view is written again with version 2, the new indexers and an entropy
/// `H(ENTROPY ‖ u64le(length) ‖ last entropy ‖ indexers)`. From then on, the entropy replaces the namespace of the
/// first indexer and changes with the set of indexers. Its hash goes into `_encryption`, and the keys of later
/// blocks are derived from it (docs/reference/formats/autobase.md §15).
///
/// ## Recovery after data loss
///
/// A tip that does not fit the indexed state is applied again. If views are shorter than they should be, the base
/// returns to the newest complete signed state, or in the worst case to the beginning: the writers' logs hold
/// everything else. Only the end of the local log cannot be recomputed. A base that may have lost it waits until
/// peers have reported its length (``Autobase/beginRecovery()``).
///
/// ## What is stored
///
/// | where | what |
/// |---|---|
/// | local log, user data `autobase/boot` | ``BootRecord``: the system core and the indexed length |
/// | local log, user data `referrer` | the base's key; every core of the base has this entry |
/// | local log, local records | ``LinearizerUpdate`` for each applied node of the tip, keys `01 ‖ number` |
/// | local log, user data `autobase/wakeup` | ``WakeupList``: writers with new nodes that are not final |
/// | local log, user data `autobase/recovering` | present while peers must confirm the end of the log |
/// | local log, user data `hypertools/abstains` | present while the local writer signs nothing, and takes no new vote |
/// | local and bootstrap log, user data `autobase/encryption` | the encryption key |
/// | bootstrap log, user data `autobase/local` | the local writer's key |
/// | bootstrap log, user data `hypertools/chain`, `/state`, `/checkpoint` | the proof of where the base is, and where it must go |
/// | view cores, user data `autobase/view` | the view's name |
/// | view cores, user data `hypertools/former` | the core before and its signed length, until a majority has confirmed this one |
///
/// Messages, views, boot record and records change in one transaction. After a restart, the nodes of the stored tip
/// enter the graph again without being applied again. A store without the local writer's secret key keeps the same
/// state, next to a log that it cannot write.
///
/// ## Differences from the reference
///
/// * The trace of a message (the blocks that were read while it was applied) is read but not written, as in version
///   7.18.
/// * A pending indexer that was withdrawn writes no first node. In the reference it does, and that node makes it an
///   indexer anyway.
/// * After a change of indexers that follows a fork, the system core names the new encryption core, as in version 7.18;
///   ``Options/linksOldEncryption`` does as later versions do.
/// * A new peer finds the system core for its first fast-forward by itself; the reference must be given it.
/// * Signatures are checked before a quorum is chosen, so a signer with other views holds up nobody. The reference takes the longest.
/// * An error in `apply` undoes the call that led to it, and the base continues from the previous state. The
///   reference closes the base; ``Options/closesOnError`` does the same here.
///
/// Source: docs/reference/formats/autobase.md.
public final class Autobase {
  /// The base's key: the core key of the bootstrap writer.
  public let key: Fixed32
  /// The store that holds all cores and local state of the base.
  public let storage: any BaseStorage
  /// The 32-byte key that the members share; nil if the base is not encrypted.
  public let encryptionKey: Fixed32?
  /// The local writer's log; nil if this base only reads.
  public let local: (any LocalLog)?
  let application: any Application
  let options: Options
  let identity: ViewIdentity
  let keys: BlockKeys

  var system: SystemView
  var encryption: View
  private(set) var userViews: [View] = []
  var linearizer = Linearizer(indexers: [])
  var readers = ReaderSet()
  /// Writers that `apply` added and that are not open yet.
  var wantedWriters: [Fixed32] = []
  /// Whether ``openMembers()`` must be repeated when the system view has arrived.
  var awaitsMembers = false
  /// Cores whose missing manifest made a call fail: they are fetched even if their writers are not followed.
  var neededManifests: Set<Fixed32> = []
  /// The writers with new nodes, as stored.
  var wakeups: [Checkout] = []
  /// Whether to ask peers for writers with new nodes.
  var needsLookup = true
  /// Set while peers must confirm the end of the local log.
  var recovery: RecoveryWatch?
  var fastForwardState = FastForwardState()
  lazy var whereabouts = Whereabouts(self)
  /// Number of fast-forwards to a state that other indexers signed.
  public internal(set) var fastForwardCount: UInt64 = 0
  /// Values queued for the local log; nil for an ack.
  var queue: [Queued] = []
  var tip = AppliedTip()
  /// After a reload, how many records of the tip have their nodes in the graph already.
  var fedCount = 0
  var round = AppliedRound()
  var localCause = LocalCause.none
  var signatures = Signatures()
  /// See ``signingBound(of:)``.
  var earlierVotes: (goal: SigningGoal?, areSigned: Bool) = (nil, false)
  /// Whether the owner passes ``toldSignatures`` on.
  package var tellsSignatures = false
  /// See ``Lockstep/followed`` and ``Backlogs/limits``.
  package var intake = Intake()
  /// Whether the local writer also signs after values that have changed no view here. They may have changed one elsewhere, and
  /// only signatures can show that.
  package var signsAllValues = false
  /// The blocks of the system view in which ``lacksSignatureOfValue`` has last looked, and what it has found.
  var valueSearch: (core: Fixed32, range: Range<UInt64>, isFound: Bool)?
  /// Whether each change of the indexers is a ``Handover``.
  package var usesHandovers = false
  /// Whether the application has all that it needs for any value. Until then, a new indexer does not take its vote.
  package var canApplyAll: () -> Bool = { true }
  /// The owner's rule for appends to the local log; nil if the owner has none.
  package var gate: (any AppendGate)?
  /// See ``setAbstains(_:)``.
  package internal(set) var abstains = false
  /// Number of changes to views or signatures.
  public internal(set) var changeCount: UInt64 = 0
  /// `closed` is final: later assignments have no effect.
  var lifeCycle = LifeCycle.stale { didSet { if oldValue == .closed { lifeCycle = .closed } } }
  /// The storage's change stamp when memory was last known to agree with it.
  var currentStamp: UInt64?
  /// While a call is running, views record the blocks that they could not read.
  var activity = Activity.none { didSet { for view in allViews { view.isWorking = activity != .none } } }
  /// Whether another process orders what other writers append. ``advance()`` then only reads its results, unless it is
  /// part of a transaction that writes.
  package var isPassive = false
  /// Whether the owner sees the base keep up with the others. A fast-forward pauses its logs and votes for some round trips,
  /// after which a busy base would need the next one.
  package var isInStep = false
  /// The tip as ``LongWork`` has left it, with what the store does not hold.
  var delegatedTip: AppliedTip?
  package var delegation = Delegation.never
  /// Why the base is stuck: `apply` stopped it, or the last write to the store failed.
  var failure: AutobaseObstacle?

  struct Queued {
    var value: [UInt8]?
    var isOptimistic = false
    /// Whether the value is a node of its own instead of part of an atomic batch.
    var isSeparate = false
    /// See `OplogMessage.trailer`.
    var trailer: [UInt8] = []
  }

  init(_ found: BaseIdentity, storage: any BaseStorage, application: any Application, options: Options) throws {
    key = found.key
    local = found.local
    encryptionKey = found.encryptionKey
    identity = ViewIdentity(baseKey: found.key, encryptionKey: found.encryptionKey)
    keys = BlockKeys(baseKey: found.key, encryptionKey: found.encryptionKey)
    self.storage = storage
    self.application = application
    self.options = options
    let genesis = try ViewSet(genesis: identity, application.viewNames, storage)
    system = try SystemView(View(name: SystemView.name, storage: genesis.system, keys: keys))
    encryption = try View(name: ViewSet.encryptionName, storage: genesis.encryption)
    for (name, core) in zip(application.viewNames, genesis.user) {
      userViews.append(try View(name: name, storage: core.storage, keys: keys))
    }
  }

  /// Length of the system view that is final.
  public var indexedLength: UInt64 { tip.indexedLength }
  var indexedInfo: SystemInfo { tip.indexedInfo }

  /// Returns the user view with this name.
  ///
  /// - Throws: ``AutobaseError/unknownView(_:)``.
  public func view(_ name: String) throws(AutobaseError) -> View {
    guard let view = userViews.first(where: { $0.name.isExactly(name) }) else { throw .unknownView(name) }
    return view
  }
}

/// Keys of the local values that a base keeps in its logs' user data (docs/reference/formats/autobase.md §1.1).
package enum UserDataKey {
  package static let referrer = "referrer"
  package static let local = "autobase/local"
  package static let boot = "autobase/boot"
  package static let wakeup = "autobase/wakeup"
  package static let encryption = "autobase/encryption"
  package static let view = "autobase/view"
  package static let recovering = "autobase/recovering"
  static let abstains = "hypertools/abstains"
  static let former = "hypertools/former"
}
