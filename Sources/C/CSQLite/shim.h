#include <sqlite3.h>

/* SQLITE_STATIC and SQLITE_TRANSIENT are casts that do not import; a static binding is the only one used. */
static inline int hypertools_bind_blob(sqlite3_stmt *statement, int index, const void *bytes, int count) {
  return count == 0 ? sqlite3_bind_zeroblob(statement, index, 0)
                    : sqlite3_bind_blob(statement, index, bytes, count, SQLITE_STATIC);
}

static inline int hypertools_bind_text(sqlite3_stmt *statement, int index, const char *text, int count) {
  return sqlite3_bind_text(statement, index, count == 0 ? "" : text, count, SQLITE_TRANSIENT);
}

/* Triggers in the file, which no store has, do not run for this connection. */
static inline void hypertools_ignore_triggers(sqlite3 *database) {
  sqlite3_db_config(database, SQLITE_DBCONFIG_ENABLE_TRIGGER, 0, (int *)0);
}

static inline void hypertools_count_no_memory(void) { sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0); }

/* sqlite3_file_control with its one untyped argument given a type. */
static inline int hypertools_data_version(sqlite3 *database, unsigned int *version) {
  return sqlite3_file_control(database, "main", SQLITE_FCNTL_DATA_VERSION, version);
}

static inline int hypertools_bind_blob_copy(sqlite3_stmt *statement, int index, const void *bytes, int count) {
  return count == 0 ? sqlite3_bind_zeroblob(statement, index, 0)
                    : sqlite3_bind_blob(statement, index, bytes, count, SQLITE_TRANSIENT);
}

/* The files of a connection as SQLite has them open. What is done with them goes through the VFS of the connection. */
static inline sqlite3_file *hypertools_file(sqlite3 *database) {
  sqlite3_file *file = 0;
  if (sqlite3_file_control(database, "main", SQLITE_FCNTL_FILE_POINTER, &file) != SQLITE_OK || !file) return 0;
  return file->pMethods ? file : 0;
}

static inline sqlite3_file *hypertools_log(sqlite3 *database) {
  sqlite3_file *file = 0;
  if (sqlite3_file_control(database, "main", SQLITE_FCNTL_JOURNAL_POINTER, &file) != SQLITE_OK || !file) return 0;
  return file->pMethods ? file : 0;
}

/* The shared memory in which SQLite keeps its index of the write-ahead log, asked for by SQLite's own interface and
   mapped already by any earlier transaction; null when there is none. It stays mapped until the database is closed. */
static inline const volatile void *hypertools_wal_index(sqlite3 *database) {
  sqlite3_file *file = hypertools_file(database);
  volatile void *memory = 0;
  if (!file || file->pMethods->iVersion < 2 || !file->pMethods->xShmMap) return 0;
  return file->pMethods->xShmMap(file, 0, 32768, 0, &memory) == SQLITE_OK ? memory : 0;
}

/* The header of that index: 48 bytes that change with every commit of anybody (sqlite.org/walformat.html, 2.1). The
   fences keep its place among the caller's other reads, which an ARM processor may otherwise reorder. */
static inline void hypertools_wal_header(const volatile void *memory, unsigned long long header[6]) {
  __atomic_thread_fence(__ATOMIC_ACQUIRE);
  for (int i = 0; i < 6; i++) header[i] = ((const volatile unsigned long long *)memory)[i];
  __atomic_thread_fence(__ATOMIC_ACQUIRE);
}

/* Four bytes of that index, read before whatever the caller reads next. */
static inline unsigned hypertools_wal_word(const volatile void *memory, int offset) {
  return __atomic_load_n((const volatile unsigned *)((const volatile char *)memory + offset), __ATOMIC_ACQUIRE);
}

/* Takes, without waiting, or gives back the locks by which users of the write-ahead log take turns (2.1.3 there). */
static inline int hypertools_wal_lock(sqlite3 *database, int first, int count) {
  sqlite3_file *file = hypertools_file(database);
  return file ? file->pMethods->xShmLock(file, first, count, SQLITE_SHM_LOCK | SQLITE_SHM_EXCLUSIVE) : SQLITE_MISUSE;
}

static inline void hypertools_wal_unlock(sqlite3 *database, int first, int count) {
  sqlite3_file *file = hypertools_file(database);
  if (file) file->pMethods->xShmLock(file, first, count, SQLITE_SHM_UNLOCK | SQLITE_SHM_EXCLUSIVE);
}

#include "files.h"

/* Has the database closed without writing the log back. */
static inline void hypertools_keep_log(sqlite3 *database) {
  sqlite3_db_config(database, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, (int *)0);
}
