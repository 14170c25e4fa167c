@_exported public import enum AutobaseOrder.NodeFormat
@_exported public import enum AutobaseOrder.NodeProtocol

/// # Autobase, the classic API
///
/// Merges several logs, the *inputs*, into one order. Every base with the same inputs computes the same order. There
/// are no votes, and no signatures except those of the logs: the application decides which logs are inputs. Applying
/// the ordered entries makes a *view*. It can be stored in another log, an *output*, which is truncated and extended
/// when the order changes.
///
/// A base uses either this API or the consensus engine (module `Autobase`). Oplogs of that engine can be inputs here,
/// but they are only read.
///
/// ## Clocks
///
/// A clock maps the key of an input to the sequence number, counted from 0, of the newest entry that it covers. Inputs
/// without covered entries are not in the clock. ``CausalClock`` holds sequence numbers: it says what an entry links
/// to, or where a stream begins. ``LengthClock`` holds lengths, which are one higher; ``ClassicAutobase/clock()``
/// returns one. The *operations* of a clock are the number of entries that it covers, Σ (seq + 1).
///
/// Entry n *sees* entry m if n's clock covers m: `n.clock[m.key] ≥ m.seq`. Every entry sees the previous entry of its
/// own input: whatever is stored, readers set `clock[own key] = seq − 1`, and remove the key at seq 0.
///
/// ## Formats
///
/// A log has one format, which block 0 identifies (``NodeFormat``). In the two classic formats, block 0 has a *header*
/// with the name of a protocol, `@autobase/input/v1` or `@autobase/output/v1`. In the older format the header comes
/// first in the block; in the newer one it is a field. A log without such a header is an oplog if its first block
/// decodes as an oplog message.
///
/// The older layout (alpha.8, ``Alpha8Block``):
///
/// ```
/// input   header · clock · value buffer · index uint · rest uint
/// output  header · change fixed32 · clock · value buffer · index uint · rest uint
///
/// header  uint 0, or in block 0: uint 1, string protocol
/// clock   array of (key fixed32, seq uint), sorted by key bytes
/// ```
///
/// The newer layout (alpha.9, ``Alpha9Block``):
///
/// ```
/// fields u8 {1 keys, 2 header, 4 change, 8 batch, 16 clock, 32 operations}
/// [keys array of fixed32] [header: uint 1, string protocol] [change pointer] [index uint, rest uint]
/// [clock array of (pointer, seq uint)] [operations uint] value buffer
///
/// pointer  seq uint, offset uint: key number offset of the list of keys in block seq of the same log
/// ```
///
/// A *batch* of n values is n blocks; block i has index i and rest n − 1 − i. Only the last block has a clock, which
/// counts for the whole batch (in the older layout, the others have an empty one). In the newer layout only the first
/// block has new keys, to which the clock in the last one points. A single value is a batch of one; in the newer
/// layout, inputs then omit the batch field.
///
/// Inputs have no change and no operations. The older layout omits an entry's own input from its clock; the newer one
/// keeps it where it was given. The newer layout writes a clock in the given order; the default clock lists the inputs
/// in their order, followed by the links that are carried over. It writes a key in the first block that needs it, and
/// points to it from then on. A process that opens a log knows the keys to which the newest block points, and may write
/// other keys again. Bytes after the last field are ignored. Writers in JavaScript leave one there when a list of keys
/// turned out empty; this module writes none.
///
/// ## Oplogs
///
/// An oplog message names heads (key, length), not a clock. Its clock is derived from everything that the previous
/// entry and all heads have seen, and from these entries themselves.
///
/// ```
/// clock(n) = max over h in heads(n) ∪ { own previous } of ( clock(h) ∪ { h.key: h.length } )      as lengths
/// ```
///
/// Heads in logs that are not inputs add only themselves; entries of classic inputs add their stored clock. Derived
/// clocks are computed once, oldest first, and kept in memory: eight bytes for each entry and input. The messages of a
/// batch count down: `rest = batch − 1`. The batch begins where, going back, the count stops growing. A message without
/// a value is an *ack*: it is part of clocks and of the order, but streams return it only on request.
///
/// ## Appending
///
/// The clock of a new batch is the given one, by default the newest entry of every input. Links in the newest block of
/// the log are carried over when the clock does not name their input, except those to the log itself. So existing links
/// stay after an input is removed from the base.
///
/// ## Causal order
///
/// ``CausalStream`` returns the entries from the newest to the oldest:
///
/// ```
/// heads = newest entry of every input in the start clock
/// until there are no heads:
///   forks   = heads that no other head sees
///   size(f) = Σ over (k, s) in f.clock of max(0, s + 1 − max over other forks o of (o.clock[k] + 1, or 0))
///   next    = the fork with the smallest size; on ties the one with the smallest key
///   P       = { key(h): h.seq for all heads h }                           the prefix clock, next included
///   return next with P; the previous entry of its input, if any, replaces it
///   if next was the last of a batch: return the rest of the batch as well, all with the same P
/// ```
///
/// So short branches are newest and long ones oldest. Everything that a fork's clock covers counts, even entries of
/// logs that are not inputs. Keys are compared as unsigned bytes; the reference implementation compares them as text,
/// which is the same for ASCII. The older version breaks ties by the order of the inputs and does not keep batches
/// together: see ``CausalOrder``. A stream that begins inside a batch returns its entries one by one. When there are
/// heads but no forks, the heads see each other in a circle, which no honest writer makes:
/// ``ClassicError/cycle(keys:)``.
///
/// No entry is returned that depends on a missing one: a link beyond the known length of an input throws
/// ``ClassicError/unavailable(key:seq:length:)``, and so does a block that is not stored. Links to logs that are not
/// inputs are ignored. Two streams that reach the same prefix clock continue alike. Views rely on that.
///
/// The forks and their sizes are not recomputed for each entry. In every column (an input) of the forks' clocks, only
/// the largest value counts, for the fork that has it, minus the second largest. These two are kept for each column,
/// and the sum for each fork. Replacing a head costs one pass over its row, and one over the forks for every column in
/// which it had one of the two values.
///
/// ## Satisfiable clock
///
/// On a base that is not sparse, the newest clock is reduced. First every input steps back to the end of its last
/// complete batch. Then, as long as the newest entry of an input links to an entry that the clock does not cover, or to
/// a log that is not an input, that input steps back by one batch. An input without remaining entries is not in the
/// clock.
///
/// ## Reading from the oldest entry
///
/// ``ReadStream`` holds the next entry of each input and returns one that sees none of the others; of several, the one
/// that was read first. Positions begin at those of a checkpoint, otherwise at 0, or at the end of the input for a
/// tail. A stream that is not live ends where the inputs ended when it was opened. It reads inputs that are added later
/// only if a hook may add them.
///
/// ## Changing inputs and outputs
///
/// Inputs and outputs are identified by their keys. Every change is counted, and of two batches of changes that were
/// begun at the same count, only one can be committed. The entries of a removed input disappear from new streams, and
/// links to it are ignored. A *frozen* input (``ClassicAutobase/freezeInput(_:at:)``) counts in clocks and streams as
/// if it ended at that length, or at the end of the last complete batch before; linked entries after this end are not
/// needed. In the sizes of forks, however, links to frozen and removed inputs count as they are written. So the order
/// before a prefix clock stays the same whatever was frozen or removed since, and views can continue. Open streams do
/// not change: a causal stream keeps the inputs it began with, but a read stream skips removed ones.
///
/// ## Views
///
/// A view is the list of blocks that an apply function makes of the ordered entries, in one call per batch, oldest
/// first. After each call there is a *mark*: the prefix clock and the length of the view. An update looks for the
/// newest position in the order at which the view has a mark:
///
/// ```
/// pending = []
/// for node in the causal stream from the newest clock:
///   if a mark has exactly node's prefix clock: cut = its length; stop
///   pending += node                                                                 none found: cut = 0
/// removed = length − cut; truncate to cut
/// for each batch of pending, oldest first: apply it; note a mark
/// added = number of blocks that were appended
/// ```
///
/// The blocks of a call are a batch and all contain its prefix clock, so an output contains its own marks: they are at
/// the blocks with rest 0, and their operations grow along the log. Finding a mark takes few reads, since only the
/// newest block with at most that many operations can match. A call that appended nothing leaves no block. Its mark is
/// lost when the process ends, and the call is repeated later if it comes after the last stored block.
///
/// With a *local output*, the log is truncated to the cut and the new blocks are appended, the first one with the
/// header, in one transaction if the log's storage has transactions. With *remote outputs*, the stream is followed
/// until one of them, or the previous view, has a mark. The first output in the list is preferred, and any output to
/// the view. `removed` then counts the blocks that differ from those before, and `added` only those that were applied
/// here, not those that came with the output. A removed output is no longer read. Marks that name a removed input no
/// longer match, so a view goes back to before the first entry of that input.
///
/// ``LinearizedView`` describes how to use views.
///
/// Source: docs/reference/formats/autobase-classic.md.
public enum AutobaseClassicOverview {}
