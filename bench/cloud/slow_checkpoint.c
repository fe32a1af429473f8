// A library for LD_PRELOAD that delays each fsync of a checkpoint's temporary file. A slow volume would delay the WAL
// as well, and so the writes that a checkpoint is meant to fall behind.
#define _GNU_SOURCE
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { DELAY_SECONDS = 5 };

static int delayed(long call, int descriptor) {
  char link[32], path[PATH_MAX] = "";
  snprintf(link, sizeof link, "/proc/self/fd/%d", descriptor);
  if (readlink(link, path, sizeof path - 1) > 0 && strstr(path, ".snap.saved")) sleep(DELAY_SECONDS);
  return syscall(call, descriptor);
}

int fsync(int descriptor) { return delayed(SYS_fsync, descriptor); }

int fdatasync(int descriptor) { return delayed(SYS_fdatasync, descriptor); }
