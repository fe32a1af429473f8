// Time for the simulated hardware and the load, in seconds.
#pragma once
#include <math.h>
#include <poll.h>
#include <time.h>

static inline double now(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec + time.tv_nsec / 1e9;
}

// Waits until one of the files is ready, or until that time.
static inline void poll_until(struct pollfd *files, int count, double deadline) {
  double wait = fmax(0, deadline - now());
  ppoll(files, count, &(struct timespec){wait, fmod(wait, 1) * 1e9}, NULL);
}
