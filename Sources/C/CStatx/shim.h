/* What Linux tells of a file beyond stat(2), and the Glibc module leaves out. */
#include <fcntl.h>
#include <linux/stat.h>
#include <sys/syscall.h>
#include <sys/vfs.h>
#include <sys/xattr.h>
#include <unistd.h>

/* When a file was made, in nanoseconds since 1970; 0 when the system does not tell. */
static inline long long hypertools_birth_time(const char *path) {
  struct statx status = {0};
  if (syscall(SYS_statx, AT_FDCWD, path, 0, STATX_BTIME, &status) != 0 || !(status.stx_mask & STATX_BTIME)) return 0;
  return status.stx_btime.tv_sec * 1000000000LL + status.stx_btime.tv_nsec;
}

/* The type of the file system that a path is on, as statfs(2) lists them; 0 when the system does not tell. */
static inline unsigned long hypertools_file_system(const char *path) {
  struct statfs status;
  return statfs(path, &status) == 0 ? (unsigned long)status.f_type : 0;
}

/* The number by which the system tells mounted file systems apart, and on btrfs the subvolumes of one. */
static inline unsigned long long hypertools_volume(const char *path) {
  struct statfs status;
  if (statfs(path, &status) != 0) return 0;
  return (unsigned long long)(unsigned)status.f_fsid.__val[0] << 32 | (unsigned)status.f_fsid.__val[1];
}

/* A value that is kept with a file and not in it; the number of its bytes, or -1. */
static inline long hypertools_attribute(const char *path, const char *name, void *value, size_t size) {
  return getxattr(path, name, value, size);
}

static inline int hypertools_set_attribute(const char *path, const char *name, const void *value, size_t size) {
  return setxattr(path, name, value, size, 0);
}
