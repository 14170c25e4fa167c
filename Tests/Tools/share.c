// Refuses, below the folder `share`, what SMB, exFAT, sshfs or a mounted bucket refuse, and ignores modes as they do.
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

static int named(const char *path) { return !strncmp(path, "share/", 6) || !strncmp(path, "./share/", 8); }

static int opened(int file) {
  char link[40], path[4096] = "", start[4096];
  sprintf(link, "/proc/self/fd/%d", file);
  return readlink(link, path, 4095) > 0 && strstr(path, strcat(getcwd(start, 4000), "/share/")) == path;
}

static int refuse(void) { return errno = EPERM, -1; }

int open(const char *path, int flags, ...) {
  va_list rest;
  va_start(rest, flags);
  int mode = va_arg(rest, int), existed = !access(path, F_OK), file = syscall(SYS_openat, AT_FDCWD, path, flags, mode);
  va_end(rest);
  if (file < 0 || (flags & O_ACCMODE) == O_RDONLY || !opened(file)) return file;
  if ((flags & O_ACCMODE) == O_RDWR || (existed && !(flags & O_TRUNC))) return close(file), refuse();
  return fchmod(file, 0644), file;
}
int open64(const char *, int, ...) __attribute__((alias("open")));

ssize_t pwrite(int file, const void *bytes, size_t count, off_t offset) {
  struct stat status;
  if (opened(file) && !fstat(file, &status) && status.st_size != offset) return refuse();
  return syscall(SYS_pwrite64, file, bytes, count, offset);
}

int ftruncate(int file, off_t size) { return opened(file) ? refuse() : syscall(SYS_ftruncate, file, size); }
int symlink(const char *from, const char *to) { return named(to) ? refuse() : symlinkat(from, AT_FDCWD, to); }
int link(const char *from, const char *to) { return named(to) ? refuse() : linkat(AT_FDCWD, from, AT_FDCWD, to, 0); }
int chmod(const char *path, mode_t mode) { return fchmodat(AT_FDCWD, path, named(path) ? 0755 : mode, 0); }
