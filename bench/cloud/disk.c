// A network volume: one file, served over FUSE from memory, for a loop device to use. A request passes two token
// buckets, for IOPS and bandwidth, in order of arrival. Requests then take the latency in parallel. There is no jitter
// and no write cache.
//
//   disk MOUNTPOINT GIB    MOUNTPOINT is an existing file. Ends with its standard input.
//
// Commands, each answered with the number of reads so far:
//   set IOPS MB_PER_SECOND LATENCY_MS BURST_MS
//   stall MS
#define _GNU_SOURCE
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/fuse.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/uio.h>
#include <unistd.h>

#include "clock.h"

// The kernel has at most MAX_BACKGROUND asynchronous requests in flight, and one more for each waiting thread.
enum { MAX_IO = 256 << 10, MAX_BACKGROUND = 256, SLOTS = 4096, PARALLEL_DIRECT_WRITES = 1 << 6 };

static struct request {
  double due;
  uint64_t id, offset;
  uint32_t length;
  bool is_write;
} queue[SLOTS];
static unsigned head, tail;

static int fuse, contents;
static uint64_t size;
static long reads;
static double iops = 1e9, bytes_per_second = 1e12, latency, burst;
static double iops_spent_until, bandwidth_spent_until, stalled_until;
static _Alignas(uint64_t) char buffer[MAX_IO + 8192];

static void reply(uint64_t id, int error, void *body, size_t length) {
  struct fuse_out_header header = {sizeof header + length, -error, id};
  // ENOENT means that the request was interrupted.
  if (writev(fuse, (struct iovec[]){{&header, sizeof header}, {body, length}}, 2) < 0 && errno != ENOENT) {
    warn("reply");
  }
}

static void enqueue(uint64_t id, uint64_t offset, uint32_t length, bool is_write) {
  if (tail - head == SLOTS) errx(1, "more than %d requests in flight", SLOTS);
  double arrival = fmax(now(), stalled_until);
  iops_spent_until = fmax(iops_spent_until, arrival - burst) + 1 / iops;
  bandwidth_spent_until = fmax(bandwidth_spent_until, arrival - burst) + length / bytes_per_second;
  double due = fmax(arrival, fmax(iops_spent_until, bandwidth_spent_until)) + latency;
  queue[tail++ % SLOTS] = (struct request){due, id, offset, length, is_write};
  reads += !is_write;
}

static void on_request(void) {
  const struct fuse_in_header *header = (void *)buffer;
  const struct fuse_write_in *io = (const void *)(header + 1);  // a read has the same layout
  switch (header->opcode) {
    case FUSE_INIT: {
      struct fuse_init_out out = {.major = 7,
                                  .minor = 38,
                                  .flags = FUSE_ASYNC_READ | FUSE_ASYNC_DIO | FUSE_BIG_WRITES | FUSE_MAX_PAGES,
                                  .max_background = MAX_BACKGROUND,
                                  .congestion_threshold = MAX_BACKGROUND,
                                  .max_write = MAX_IO,
                                  .max_pages = 256};
      reply(header->unique, 0, &out, sizeof out);
      break;
    }
    case FUSE_GETATTR:
    case FUSE_SETATTR: {
      struct fuse_attr_out out = {.attr_valid = 86400, .attr = {.ino = 1, .size = size, .mode = 0100600, .nlink = 1}};
      reply(header->unique, 0, &out, sizeof out);
      break;
    }
    case FUSE_OPEN: {
      struct fuse_open_out out = {.open_flags = FOPEN_DIRECT_IO | PARALLEL_DIRECT_WRITES};
      reply(header->unique, 0, &out, sizeof out);
      break;
    }
    case FUSE_READ:
      enqueue(header->unique, io->offset, io->size, false);
      break;
    case FUSE_WRITE:
      enqueue(header->unique, io->offset, io->size, true);
      if (pwrite(contents, io + 1, io->size, io->offset) != io->size) err(1, "write");
      break;
    case FUSE_FORGET:
    case FUSE_BATCH_FORGET:
    case FUSE_INTERRUPT:
      break;
    default:
      reply(header->unique, ENOSYS, NULL, 0);
  }
}

static void complete(const struct request *request) {
  if (request->is_write) {
    reply(request->id, 0, &(struct fuse_write_out){.size = request->length}, sizeof(struct fuse_write_out));
    return;
  }
  ssize_t length = pread(contents, buffer, request->length, request->offset);
  if (length < 0) err(1, "read");
  reply(request->id, 0, buffer, length);
}

static void on_command(void) {
  char line[200];
  double millis;
  if (!fgets(line, sizeof line, stdin)) exit(0);
  if (sscanf(line, "set %lf %lf %lf %lf", &iops, &bytes_per_second, &latency, &burst) == 4) {
    bytes_per_second *= 1e6;
    latency /= 1e3;
    burst /= 1e3;
  }
  if (sscanf(line, "stall %lf", &millis) == 1) stalled_until = now() + millis / 1e3;
  dprintf(STDOUT_FILENO, "%ld\n", reads);
}

int main(int argc, char **argv) {
  if (argc != 3) errx(2, "usage: disk MOUNTPOINT GIB");
  size = (uint64_t)atoi(argv[2]) << 30;
  contents = memfd_create("disk", 0);
  if (ftruncate(contents, size)) err(1, "memory file");
  fuse = open("/dev/fuse", O_RDWR | O_NONBLOCK);
  snprintf(buffer, sizeof buffer, "fd=%d,rootmode=100000,user_id=0,group_id=0,allow_other,max_read=%d", fuse, MAX_IO);
  if (mount("disk", argv[1], "fuse", 0, buffer)) err(1, "mount");
  prctl(PR_SET_TIMERSLACK, 1);
  for (;;) {
    while (head != tail && queue[head % SLOTS].due <= now()) complete(&queue[head++ % SLOTS]);
    struct pollfd files[] = {{STDIN_FILENO, POLLIN, 0}, {fuse, POLLIN, 0}};
    poll_until(files, 2, head == tail ? now() + 60 : queue[head % SLOTS].due);
    if (files[0].revents) on_command();
    if (files[1].revents & POLLERR) return 0;  // unmounted
    if (files[1].revents && read(fuse, buffer, sizeof buffer) > 0) on_request();
  }
}
