// Routes IP packets between the tun devices w1 to wN, whose hosts are 10.77.0.1 to 10.77.0.N. So TCP sees real delay,
// queues and loss.
//
//   wire N    Ends with its standard input.
//
// Commands, each answered with the number of packets so far:
//   path FROM TO ONE_WAY_MS LOSS_PERCENT
//   uplink HOST MBIT_PER_SECOND QUEUE_MS    0 Mbit/s means no limit
//   downlink HOST MBIT_PER_SECOND QUEUE_MS
#define _GNU_SOURCE
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "clock.h"

enum { MAX_HOSTS = 7, IP_HEADER_BYTES = 20, LAST_BYTE_OF_DESTINATION = 19, PACKETS_PER_TURN = 64 };

struct packet {
  struct packet *next;
  double due;
  int size;
  char data[];
};

// TCP's windows bound the packets on a path.
static struct path {
  double delay, loss;
  struct packet *first, *last;
} paths[MAX_HOSTS + 1][MAX_HOSTS + 1];

static struct link {
  double bytes_per_second, queue, busy_until;
} uplinks[MAX_HOSTS + 1], downlinks[MAX_HOSTS + 1];

// The standard input, then the device of each host.
static struct pollfd files[MAX_HOSTS + 1] = {{STDIN_FILENO, POLLIN, 0}};
static int hosts;
static long packets;

// Advances the time to when the packet has passed the link. Returns 0 if the link's queue is full.
static int pass(struct link *link, int size, double *time) {
  if (link->bytes_per_second <= 0) return 1;
  if (link->busy_until - *time > link->queue) return 0;
  *time = link->busy_until = fmax(link->busy_until, *time) + size / link->bytes_per_second;
  return 1;
}

static void route(int from, const unsigned char *data, int size) {
  int to = data[LAST_BYTE_OF_DESTINATION];
  if (data[0] >> 4 != 4 || to < 1 || to > hosts) return;
  struct path *path = &paths[from][to];
  double sent = now();
  packets++;
  if (!pass(&uplinks[from], size, &sent) || !pass(&downlinks[to], size, &sent)) return;
  if (drand48() < path->loss) return;
  struct packet *packet = malloc(sizeof *packet + size);
  if (!packet) err(1, "packet");
  *packet = (struct packet){NULL, sent + path->delay, size};
  memcpy(packet->data, data, size);
  if (path->first) {
    path->last->next = packet;
  } else {
    path->first = packet;
  }
  path->last = packet;
}

static void receive(int from) {
  static unsigned char data[65536];
  for (int i = 0; i < PACKETS_PER_TURN; i++) {
    int size = read(files[from].fd, data, sizeof data);
    if (size < IP_HEADER_BYTES) return;
    route(from, data, size);
  }
}

// Delivers the packets that are due, and returns the time of the next one.
static double deliver(struct path *path, int to, double time) {
  while (path->first && path->first->due <= time) {
    struct packet *packet = path->first;
    // EBADFD means that the host has been removed.
    if (write(files[to].fd, packet->data, packet->size) < 0 && errno != EBADFD) warn("host %d", to);
    path->first = packet->next;
    free(packet);
  }
  // On a long path, half a millisecond less precision saves most wake-ups.
  return path->first ? path->first->due + (path->delay > .01 ? .0005 : 0) : INFINITY;
}

static void on_command(void) {
  char line[200];
  int from, to;
  double millis, percent, mbit;
  if (!fgets(line, sizeof line, stdin)) exit(0);
  if (sscanf(line, "path %d %d %lf %lf", &from, &to, &millis, &percent) == 4) {
    paths[from][to].delay = millis / 1e3;
    paths[from][to].loss = percent / 100;
  }
  struct link *link = NULL;
  if (sscanf(line, "uplink %d %lf %lf", &from, &mbit, &millis) == 3) link = &uplinks[from];
  if (sscanf(line, "downlink %d %lf %lf", &to, &mbit, &millis) == 3) link = &downlinks[to];
  if (link) {
    link->bytes_per_second = mbit * 1e6 / 8;
    link->queue = millis / 1e3;
  }
  dprintf(STDOUT_FILENO, "%ld\n", packets);
}

int main(int argc, char **argv) {
  hosts = argc == 2 ? atoi(argv[1]) : 0;
  if (hosts < 1 || hosts > MAX_HOSTS) errx(2, "usage: wire N, with at most %d hosts", MAX_HOSTS);
  for (int host = 1; host <= hosts; host++) {
    struct ifreq device = {.ifr_flags = IFF_TUN | IFF_NO_PI};
    snprintf(device.ifr_name, IFNAMSIZ, "w%d", host);
    files[host] = (struct pollfd){open("/dev/net/tun", O_RDWR | O_NONBLOCK), POLLIN, 0};
    if (ioctl(files[host].fd, TUNSETIFF, &device)) err(1, "tun");
  }
  srand48(getpid());
  prctl(PR_SET_TIMERSLACK, 1);
  for (;;) {
    double time = now(), next = time + 60;
    for (int from = 1; from <= hosts; from++) {
      for (int to = 1; to <= hosts; to++) next = fmin(next, deliver(&paths[from][to], to, time));
    }
    poll_until(files, hosts + 1, next);
    if (files[0].revents) on_command();
    for (int host = 1; host <= hosts; host++) {
      if (files[host].revents) receive(host);
    }
  }
}
