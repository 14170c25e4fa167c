/* The system's methods for the two open files of a connection, the database and its write-ahead log, with some of our own
   between SQLite and them. They save system calls in three places, and change nothing in the files.

   1. A read transaction can give back its lock before it ends, and take it again.
   2. A write transaction takes no lock for reading. That lock keeps others from restarting the log, and from copying
      newer pages to the database file. Both need a commit, and the lock for writing is ours.
   3. The frames of a commit are written together: SQLite writes each in two parts.

   They also let the connection refuse a commit, and keep its lock for writing through a checkpoint.

   Locks are numbered as in sqlite.org/walformat.html, 2.3: 0 is for writing, 3 and up are for reading. */

#include <string.h>

enum { hypertools_writer = 0, hypertools_first_reader = 3, hypertools_frame_header = 24, hypertools_buffer = 65536 };

/* Asking costs system calls, so `mayCommit` is asked only about commits that cross a multiple of this many bytes. */
enum { hypertools_unasked = 131072 };

typedef struct hypertools_files hypertools_files;

/* The methods for the log, with frames that are not yet written. */
typedef struct hypertools_log_methods {
  sqlite3_io_methods methods; /* first, because SQLite finds the methods here */
  const sqlite3_io_methods *system;
  hypertools_files *files;
  sqlite3_int64 offset; /* where the frames belong */
  int count;            /* how many bytes they have; the last frame may lack its page */
  sqlite3_int64 start;  /* where the frames of the open transaction begin */
  sqlite3_int64 end;    /* where they end */
  int needsPage;
  int isCommit; /* whether the last frame ends a commit */
  unsigned char bytes[]; /* without a size, for which Swift would compile code byte by byte */
} hypertools_log_methods;

/* The methods for the database file, which has the locks. */
struct hypertools_files {
  sqlite3_io_methods methods; /* first, because SQLite finds the methods here */
  const sqlite3_io_methods *system;
  hypertools_log_methods *log;
  int lock;     /* the lock for reading of the open transaction; 0 without one */
  int isBack;   /* whether the system does not know of that lock: it was given back, or never taken */
  int attempts; /* while a write transaction begins: how often SQLite may still try to do without */
  int isWriter; /* whether the connection has taken the lock for writing itself, so that SQLite leaves it alone */
  /* Gets the offset of a commit's last frame, and the pages of the database. If it returns 0, the disk counts as full. */
  int (*mayCommit)(void *connection, sqlite3_int64 offset, unsigned pageCount);
  void *connection;
};

/* MARK: Locks */

static int hypertools_lock(sqlite3_file *file, int first, int count, int flags) {
  hypertools_files *own = (hypertools_files *)file->pMethods;
  if (first == hypertools_writer && own->isWriter) return SQLITE_OK;
  int isReader = first >= hypertools_first_reader && (flags & SQLITE_SHM_SHARED);
  if (isReader && (flags & SQLITE_SHM_UNLOCK) && own->isBack && first == own->lock) {
    own->lock = own->isBack = 0;
    return SQLITE_OK;
  }
  if (own->attempts > 0 && first >= hypertools_first_reader && (flags & SQLITE_SHM_LOCK)) {
    own->attempts--;
    /* SQLite takes an exclusive lock to move the mark of a lock. Only a transaction with the lock may do that. */
    if (!isReader) return SQLITE_BUSY;
    own->lock = first;
    own->isBack = 1;
    return SQLITE_OK;
  }
  /* Frames of a transaction that was rolled back must not overwrite those of the next writer. */
  if (first == hypertools_writer && own->log) own->log->count = own->log->needsPage = own->log->end = 0;
  int code = own->system->xShmLock(file, first, count, flags);
  if (isReader && code == SQLITE_OK) {
    own->lock = flags & SQLITE_SHM_LOCK ? first : 0;
    own->isBack = 0;
  }
  return code;
}

static int hypertools_close(sqlite3_file *file) {
  hypertools_files *own = (hypertools_files *)file->pMethods;
  file->pMethods = own->system;
  int code = own->system->xClose(file);
  if (own->log) own->log->files = 0;
  sqlite3_free(own);
  return code;
}

/* MARK: The log */

static int hypertools_flush(sqlite3_file *file, hypertools_log_methods *own) {
  int count = own->count;
  own->count = own->needsPage = own->isCommit = 0;
  return count == 0 ? SQLITE_OK : own->system->xWrite(file, own->bytes, count, own->offset);
}

/* The last frame of a commit has the size of the database in its second word; the others have 0. */
static unsigned hypertools_page_count(const unsigned char *header) {
  return (unsigned)header[4] << 24 | (unsigned)header[5] << 16 | (unsigned)header[6] << 8 | header[7];
}

static int hypertools_may_write_frame(hypertools_log_methods *own, const unsigned char *header, sqlite3_int64 offset) {
  unsigned pageCount = hypertools_page_count(header);
  if (pageCount == 0 || !own->files || !own->files->mayCommit) return 1;
  /* The previous commit was judged by the start of its last frame. */
  sqlite3_int64 before = own->start - hypertools_frame_header - 4096;
  if (before / hypertools_unasked == offset / hypertools_unasked) return 1;
  return own->files->mayCommit(own->files->connection, offset, pageCount);
}

static int hypertools_log_write(sqlite3_file *file, const void *bytes, int count, sqlite3_int64 offset) {
  hypertools_log_methods *own = (hypertools_log_methods *)file->pMethods;
  const unsigned char *header = (const unsigned char *)bytes;
  if (own->end == 0) own->start = offset;
  if (count == hypertools_frame_header && !hypertools_may_write_frame(own, header, offset)) return SQLITE_FULL;
  int isNext = own->count == 0 || offset == own->offset + own->count;
  int fits = own->count + count <= hypertools_buffer;
  int isPage = own->needsPage && isNext && fits;
  /* SQLite may also write a header again, without its page. */
  int isHeader = !own->needsPage && count == hypertools_frame_header && offset >= own->end;
  if (own->end < offset + count) own->end = offset + count;
  if (!isPage && !(isHeader && isNext && fits)) {
    int code = hypertools_flush(file, own);
    if (code != SQLITE_OK) return code;
    if (!isHeader) return own->system->xWrite(file, bytes, count, offset);
  }
  if (own->count == 0) own->offset = offset;
  memcpy(own->bytes + own->count, bytes, (size_t)count);
  own->count += count;
  own->needsPage = isHeader;
  if (isHeader) own->isCommit = hypertools_page_count(header) != 0;
  return isPage && own->isCommit ? hypertools_flush(file, own) : SQLITE_OK;
}

static int hypertools_log_read(sqlite3_file *file, void *bytes, int count, sqlite3_int64 offset) {
  hypertools_log_methods *own = (hypertools_log_methods *)file->pMethods;
  int code = hypertools_flush(file, own);
  return code == SQLITE_OK ? own->system->xRead(file, bytes, count, offset) : code;
}

static int hypertools_log_truncate(sqlite3_file *file, sqlite3_int64 size) {
  hypertools_log_methods *own = (hypertools_log_methods *)file->pMethods;
  int code = hypertools_flush(file, own);
  return code == SQLITE_OK ? own->system->xTruncate(file, size) : code;
}

static int hypertools_log_sync(sqlite3_file *file, int flags) {
  hypertools_log_methods *own = (hypertools_log_methods *)file->pMethods;
  int code = hypertools_flush(file, own);
  return code == SQLITE_OK ? own->system->xSync(file, flags) : code;
}

static int hypertools_log_size(sqlite3_file *file, sqlite3_int64 *size) {
  hypertools_log_methods *own = (hypertools_log_methods *)file->pMethods;
  int code = hypertools_flush(file, own);
  return code == SQLITE_OK ? own->system->xFileSize(file, size) : code;
}

static int hypertools_log_close(sqlite3_file *file) {
  hypertools_log_methods *own = (hypertools_log_methods *)file->pMethods;
  file->pMethods = own->system;
  int code = own->system->xClose(file);
  if (own->files) own->files->log = 0;
  sqlite3_free(own);
  return code;
}

/* MARK: For a connection */

static inline void hypertools_own_log(sqlite3 *database, hypertools_files *files) {
  sqlite3_file *file = hypertools_log(database);
  hypertools_log_methods *own = file ? (hypertools_log_methods *)sqlite3_malloc(sizeof *own + hypertools_buffer) : 0;
  if (!own) return;
  memset(own, 0, sizeof *own);
  own->system = file->pMethods;
  own->methods = *own->system;
  own->methods.xWrite = hypertools_log_write;
  own->methods.xRead = hypertools_log_read;
  own->methods.xTruncate = hypertools_log_truncate;
  own->methods.xSync = hypertools_log_sync;
  own->methods.xFileSize = hypertools_log_size;
  own->methods.xClose = hypertools_log_close;
  own->files = files;
  files->log = own;
  file->pMethods = &own->methods;
}

/* Puts our methods in place for a connection that uses a write-ahead log. Null when there is no memory for them. */
static inline hypertools_files *hypertools_own_files(sqlite3 *database) {
  sqlite3_file *file = hypertools_file(database);
  if (!file || file->pMethods->iVersion < 3 || !file->pMethods->xShmLock) return 0;
  hypertools_files *own = (hypertools_files *)sqlite3_malloc(sizeof(hypertools_files));
  if (!own) return 0;
  memset(own, 0, sizeof(hypertools_files));
  own->system = file->pMethods;
  own->methods = *own->system;
  own->methods.xShmLock = hypertools_lock;
  own->methods.xClose = hypertools_close;
  file->pMethods = &own->methods;
  return own;
}

/* Gives back the lock of the open read transaction. False when it has none. */
static inline int hypertools_return_lock(sqlite3 *database, hypertools_files *own) {
  if (!own->lock) return 0;
  if (own->isBack) return 1;
  sqlite3_file *file = hypertools_file(database);
  own->isBack = own->system->xShmLock(file, own->lock, 1, SQLITE_SHM_UNLOCK | SQLITE_SHM_SHARED) == SQLITE_OK;
  return own->isBack;
}

/* Takes it again. False when another connection has an exclusive lock. */
static inline int hypertools_retake_lock(sqlite3 *database, hypertools_files *own) {
  if (!own->lock) return 0;
  if (!own->isBack) return 1;
  sqlite3_file *file = hypertools_file(database);
  own->isBack = own->system->xShmLock(file, own->lock, 1, SQLITE_SHM_LOCK | SQLITE_SHM_SHARED) != SQLITE_OK;
  return !own->isBack;
}
