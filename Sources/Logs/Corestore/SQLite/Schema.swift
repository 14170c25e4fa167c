/// The tables of `store.db`. The head comment of `Corestore.swift` describes them.
enum Schema {
  /// The schema version of new stores.
  static let version = 1

  /// The schema version of stores with blocks that lie in files. A store gets it when the first such block is added, so
  /// that programs which do not know of files can read all others.
  static let versionWithFiles = 2

  /// The schema version of stores with a ``FileFolder``, from its first file on. The tables are those of version 2, but
  /// programs of that version would leave the folder out of backups.
  static let versionWithFolder = 3

  /// Marks the file as a hypertools store ("hypS").
  static let applicationID = 0x6879_7053

  static let create = """
    CREATE TABLE meta(
      key TEXT PRIMARY KEY,
      value BLOB NOT NULL
    ) WITHOUT ROWID;
    CREATE TABLE cores(
      id INTEGER PRIMARY KEY AUTOINCREMENT,
      discovery_key BLOB NOT NULL UNIQUE,
      key BLOB NOT NULL,
      manifest BLOB,
      public_key BLOB,
      frozen INTEGER NOT NULL DEFAULT 0,
      area INTEGER NOT NULL
    );
    CREATE TABLE aliases(
      namespace BLOB NOT NULL,
      name BLOB NOT NULL,
      core INTEGER NOT NULL,
      PRIMARY KEY(namespace, name)
    ) WITHOUT ROWID;
    CREATE INDEX aliases_core ON aliases(core);
    CREATE TABLE areas(
      id INTEGER PRIMARY KEY AUTOINCREMENT,
      core INTEGER NOT NULL,
      name TEXT,
      dependency_area INTEGER,
      dependency_length INTEGER,
      fork INTEGER NOT NULL,
      length INTEGER NOT NULL,
      byte_length INTEGER NOT NULL,
      root_hash BLOB NOT NULL,
      signature BLOB,
      timestamp INTEGER NOT NULL,
      contiguous_length INTEGER NOT NULL DEFAULT 0,
      remote_contiguous_length INTEGER NOT NULL DEFAULT 0
    );
    CREATE UNIQUE INDEX areas_draft ON areas(core, name) WHERE name IS NOT NULL;
    CREATE INDEX areas_dependency ON areas(dependency_area) WHERE dependency_area IS NOT NULL;
    CREATE TABLE blocks(
      id INTEGER PRIMARY KEY,
      nodes BLOB NOT NULL,
      value BLOB
    );
    CREATE TABLE user_data(
      area INTEGER NOT NULL,
      key TEXT NOT NULL,
      value BLOB NOT NULL,
      PRIMARY KEY(area, key)
    ) WITHOUT ROWID;
    CREATE TABLE local(
      area INTEGER NOT NULL,
      key BLOB NOT NULL,
      value BLOB NOT NULL,
      PRIMARY KEY(area, key)
    ) WITHOUT ROWID;
    """

  /// What a store with blocks in files has besides.
  static let createFiles = """
    CREATE TABLE files(
      id INTEGER PRIMARY KEY,
      count INTEGER NOT NULL,
      path TEXT NOT NULL,
      offset INTEGER NOT NULL,
      block_size INTEGER NOT NULL,
      size INTEGER,
      modified INTEGER
    )
    """

  /// The steps from one version to the next: `migrations[v]` leads from v to v + 1. Each runs in one transaction with
  /// the change of the version number, so an interrupted migration continues where it stopped.
  static let migrations: [Int: String] = [:]
}
