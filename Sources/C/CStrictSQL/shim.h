#include <sqlite3.h>

/* Makes an unknown "name" an error: SQLite would take it for a text. Swift cannot call a function with `...`. */
static inline void hypertools_require_quoted_names(sqlite3 *database) {
  sqlite3_db_config(database, SQLITE_DBCONFIG_DQS_DML, 0, (int *)0);
}
