#include <stdbool.h>
#include <stddef.h>

// Before glibc 2.38, <string.h> declares it only with _GNU_SOURCE, which Swift does not set.
extern void *memmem(const void *, size_t, const void *, size_t);

static inline bool bytes_contain(const void *text, size_t count, const void *word, size_t wordCount) {
  return memmem(text, count, word, wordCount) != NULL;
}
