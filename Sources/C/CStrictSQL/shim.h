#include <sqlite3.h>

/* Makes an unknown "name" an error: SQLite would take it for a text. Swift cannot call a function with `...`. */
static inline void hypertools_require_quoted_names(sqlite3 *database) {
  sqlite3_db_config(database, SQLITE_DBCONFIG_DQS_DML, 0, (int *)0);
}

/* The Bloom filters of SQLite 3.38 to 3.41 tell texts apart by their length. So a join would miss texts that are equal
   only by a collation. No pragma turns the filters off; the number is their bit among the optimizations. */
static inline void hypertools_disable_faulty_bloom_filters(sqlite3 *database) {
  int version = sqlite3_libversion_number();
  if (version >= 3038000 && version < 3042000) sqlite3_test_control(SQLITE_TESTCTRL_OPTIMIZATIONS, database, 0x00080000);
}
