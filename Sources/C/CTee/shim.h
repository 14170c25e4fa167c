#include <sys/types.h>

// <fcntl.h> declares it only with _GNU_SOURCE, which Swift does not set.
extern ssize_t tee(int, int, size_t, unsigned int);
