/// # Store backup
///
/// Stores a consistent copy of a store in one file. It can be made while other processes write, and is checked when it
/// is read.
///
/// The file is a tape archive (POSIX `ustar`) compressed with zstd, so that `tar --zstd -tvf` lists its contents:
///
/// | file | content |
/// |---|---|
/// | `manifest.json` | ``BackupManifest``: the logs with lengths and tree hashes, the files with BLAKE2b-256 hashes |
/// | `store.db` | a snapshot of the store's database, without free pages |
/// | `files/…` | the files of the store's folder `files` that the snapshot needs; the backup then has version 2 |
/// | `secrets/…` | only on request: the files with the store's secrets |
///
/// The compressed stream is a series of frames with at most 4 MiB of content, each with a checksum, so that damage is
/// detected and located. The memory for writing and reading does not grow with the size of the files.
///
/// A backup must not bring a writer back: if peers have seen more of a log than the backup contains, its next block
/// would fork the log. So a restored store gets a new primary key and a new local log. The old ones are kept only on
/// request, with proof that no peer has seen more.
///
/// ``BackupWriter`` writes a backup, ``BackupReader`` checks and unpacks it, and ``Restoration`` makes a store from it.
