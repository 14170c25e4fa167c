/* What Linux tells of a file and does with it beyond POSIX, and the Glibc module leaves out. */
#include <fcntl.h>
#include <linux/falloc.h>
#include <linux/stat.h>
#include <sys/ioctl.h>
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

/* fallocate(2), which unlike posix_fallocate never writes zeros instead. Keeps the size of the file. */
static inline int hypertools_allocate_part(int file, long long offset, long long size) {
  return syscall(SYS_fallocate, file, FALLOC_FL_KEEP_SIZE, offset, size);
}

static inline int hypertools_allocate(int file, long long size) { return hypertools_allocate_part(file, 0, size); }

/* Gives the space of a part of a file back to the system. The part then reads as zeros. */
static inline int hypertools_punch(int file, long long offset, long long size) {
  return syscall(SYS_fallocate, file, FALLOC_FL_KEEP_SIZE | FALLOC_FL_PUNCH_HOLE, offset, size);
}

/* sync_file_range(2) with SYNC_FILE_RANGE_WRITE: begins to write changed pages, and does not wait. */
static inline int hypertools_begin_writing(int file, long long offset, long long size) {
  return syscall(SYS_sync_file_range, file, offset, size, 2);
}

/* FICLONE: makes a file share all blocks of another one, until either changes. */
static inline int hypertools_clone(int target, int source) { return ioctl(target, _IOW(0x94, 9, int), source); }

/* Sets whether writes pass the system's cache by (O_DIRECT). */
static inline int hypertools_set_direct(int file, int isDirect) { return fcntl(file, F_SETFL, isDirect ? __O_DIRECT : 0); }

/* A file without a name in a folder (O_TMPFILE). */
static inline int hypertools_open_unnamed(const char *folder) {
  return open(folder, __O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
}

/* Locks one byte of a file for as long as it is open (F_OFD_SETLK, F_OFD_SETLKW). */
static inline int hypertools_lock_byte(int file, long long offset, int waits) {
  struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET, .l_start = offset, .l_len = 1};
  return fcntl(file, waits ? 38 : 37, &lock);
}
