#include <wchar.h>

// <wchar.h> declares it only with _XOPEN_SOURCE, which Swift does not set.
extern int wcwidth(wchar_t);

static inline int character_width(unsigned character) { return wcwidth((wchar_t)character); }
