/// # ReplicationToolKit
///
/// Exchanges logs of a store with peers, for the tools that do so. ``ReplicationJob`` says which logs, and when a run has
/// ended; ``NetworkReplication`` connects it to peers over sockets, and ``Dials`` says when to try again;
/// ``ReplicationSummary`` tells what was exchanged, and what is still missing.
enum ReplicationToolKit {}
