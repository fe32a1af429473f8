// A client of etcd's API that needs almost no CPU and no warm-up, so that it can share two cores with the servers. It
// speaks just enough HTTP/2 and protobuf, on one connection to port 2379, and prints one line of JSON.
//
//   load ADDRESS OPERATION PREFIX KEYS VALUE_BYTES IN_FLIGHT PER_SECOND SECONDS COUNT [CERTIFICATE_DIRECTORY]
//
//   put, get  a random key
//   fill      put each key once, in scattered order
//   list      all keys of the prefix
//   watch     the prefix; an event's latency counts from when its put was due
//
// With PER_SECOND above 0, arrivals are random, and latency counts from when a call was due. Nothing is retried. A call
// succeeds if it gets a response message, and fails if it is still open 30 s after SECONDS.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <err.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <openssl/ssl.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "clock.h"

typedef unsigned char byte;

enum operation { PUT, GET, FILL, LIST, WATCH, OPERATIONS };
static const char *const NAMES[] = {"put", "get", "fill", "list", "watch"};
static const char *const METHODS[] = {"KV/Put", "KV/Range", "KV/Put", "KV/Range", "Watch/Watch"};

enum frame_type { DATA, HEADERS, RST_STREAM = 3, SETTINGS, PING = 6, WINDOW_UPDATE = 8 };
enum { END_STREAM = 1, ACK = 1, END_HEADERS = 4, MAX_CONCURRENT_STREAMS = 3, INITIAL_WINDOW_SIZE = 4 };
enum { FRAME_HEADER_BYTES = 9, MAX_FRAME_BYTES = 16384, GRPC_PREFIX_BYTES = 5, WINDOW_STEP = 1 << 24 };
enum { MAX_CALLS = 1 << 23, GRACE_SECONDS = 30, EARLY_SECONDS = 5, STAMP_BYTES = 16 };
// A value ends with this text and the time at which its put was due.
static const char STAMP[] = "was due:";

static enum operation operation;
static const char *prefix;
static long keys, value_bytes;

static struct call {
  double due;
  byte *body;
  int size, sent, window, unreturned;
  bool answered, ended;
} calls[MAX_CALLS];
static long started, first_unsent, succeeded, failed;
static float latencies[MAX_CALLS];
// The first `early` latencies end with the last call that was due before `early_end`.
static long early;
static double last_success, longest_gap, early_end;

static int server;
static SSL *tls;
static byte input[1 << 20], output[1 << 22], noise[1 << 22];
static long input_size, output_size, unreturned;
static long window = 65535, initial_window = 65535, max_streams = 1 << 30;

// --- encoding; each writer returns the position after what it wrote

static uint32_t word_at(const byte *at) { return (uint32_t)at[0] << 24 | at[1] << 16 | at[2] << 8 | at[3]; }

static byte *write_word(byte *at, uint32_t value) { return mempcpy(at, &(uint32_t){htonl(value)}, 4); }

static byte *write_varint(byte *at, long value) {
  for (; value > 127; value >>= 7) *at++ = value | 128;
  *at = value;
  return at + 1;
}

static byte *write_bytes(byte *at, const void *bytes, long size) {
  return mempcpy(write_varint(at, size), bytes, size);
}

static byte *write_field(byte *at, int number, const void *bytes, long size) {
  return write_bytes(write_varint(at, number << 3 | 2), bytes, size);
}

static void queue_frame(enum frame_type type, int flags, int stream, const void *body, int size) {
  byte *at = write_word(output + output_size, size << 8 | type);
  *at++ = flags;
  output_size = (byte *)mempcpy(write_word(at, stream), body, size) - output;
}

static void return_window(int stream, uint32_t bytes) {
  queue_frame(WINDOW_UPDATE, 0, stream, &(uint32_t){htonl(bytes)}, 4);
}

// --- requests

// The first call adds its headers to the server's HPACK table, and the others refer to those entries.
static void queue_headers(void) {
  enum { COUNT = 6, LITERAL = 64, INDEXED = 128, NEWEST_ENTRY = 62 };
  char path[100];
  snprintf(path, sizeof path, "/etcdserverpb.%s", METHODS[operation]);
  const char *headers[COUNT][2] = {{":method", "POST"},         {":scheme", tls ? "https" : "http"},  {":path", path},
                                   {":authority", "localhost"}, {"content-type", "application/grpc"}, {"te", "trailers"}};
  byte block[300], *at = block;
  for (int i = 0; i < COUNT; i++) {
    *at++ = started ? INDEXED + NEWEST_ENTRY + COUNT - 1 - i : LITERAL;
    for (int part = 0; part < 2 && !started; part++) at = write_bytes(at, headers[i][part], strlen(headers[i][part]));
  }
  queue_frame(HEADERS, END_HEADERS, 2 * started + 1, block, at - block);
}

static long next_key(void) {
  if (operation == LIST || operation == WATCH) return 0;
  return (operation == FILL ? started * 2654435761L : lrand48()) % keys;
}

// Field 1 is the key. Field 2 is the value of a put, or the end of a range.
static byte *write_request(byte *at, double due) {
  char key[100];
  at = write_field(at, 1, key, snprintf(key, sizeof key, "%s/%012ld", prefix, next_key()));
  if (operation == PUT || operation == FILL) {
    at = write_field(at, 2, noise + lrand48() % (sizeof noise - value_bytes), value_bytes);
    memcpy(mempcpy(at - STAMP_BYTES, STAMP, strlen(STAMP)), &due, sizeof due);
  } else if (operation != GET) {
    at = write_field(at, 2, key, snprintf(key, sizeof key, "%s0", prefix));
  }
  return at;
}

static void start_call(double due) {
  byte *body = calloc(value_bytes + 500, 1);
  if (!body) err(1, "request");
  byte *message = body + GRPC_PREFIX_BYTES, *end = message;
  if (operation == WATCH) {
    byte range[300];
    end = write_field(message, 1, range, write_request(range, due) - range);
  } else {
    end = write_request(message, due);
  }
  write_word(body + 1, end - message);
  queue_headers();
  calls[started++] = (struct call){.due = due, .body = body, .size = end - body};
}

// Leaves half of the output buffer to the other frames.
static bool is_output_full(void) { return output_size >= (long)sizeof output / 2; }

static void queue_bodies(void) {
  for (long i = first_unsent; i < started && window > 0; i++) {
    struct call *call = &calls[i];
    while (!call->ended && !is_output_full()) {
      int size = fmin(fmin(call->size - call->sent, MAX_FRAME_BYTES), fmin(window, initial_window + call->window));
      if (size <= 0) break;
      bool is_last = call->sent + size == call->size && operation != WATCH;
      queue_frame(DATA, is_last ? END_STREAM : 0, 2 * i + 1, call->body + call->sent, size);
      call->sent += size;
      call->window -= size;
      window -= size;
    }
    if (i == first_unsent && (call->ended || call->sent == call->size)) {
      free(call->body);
      first_unsent++;
    }
  }
}

// --- responses

static void count_success(double due) {
  double time = now();
  if (succeeded == MAX_CALLS) errx(1, "more than %d results", MAX_CALLS);
  latencies[succeeded++] = (time - due) * 1e3;
  if (due < early_end) early = succeeded;
  longest_gap = fmax(longest_gap, time - last_success);
  last_success = time;
}

static void count_events(const byte *at, const byte *end) {
  double due;
  while (end - at >= STAMP_BYTES && (at = memmem(at, end - at - sizeof due, STAMP, strlen(STAMP)))) {
    memcpy(&due, at + strlen(STAMP), sizeof due);
    count_success(due);
    at += STAMP_BYTES;
  }
}

static void on_data(int stream, const byte *body, int size) {
  struct call *call = &calls[stream / 2];
  call->answered |= size > 0;
  if (operation == WATCH) count_events(body, body + size);
  if ((call->unreturned += size) > WINDOW_STEP) {
    return_window(stream, call->unreturned);
    call->unreturned = 0;
  }
  if ((unreturned += size) > WINDOW_STEP) {
    return_window(0, unreturned);
    unreturned = 0;
  }
}

static void on_settings(const byte *body, int size) {
  for (const byte *at = body; at < body + size; at += 6) {
    if (at[1] == INITIAL_WINDOW_SIZE) initial_window = word_at(at + 2);
    if (at[1] == MAX_CONCURRENT_STREAMS) max_streams = word_at(at + 2);
  }
  queue_frame(SETTINGS, ACK, 0, body, 0);
}

static void on_frame(int type, int flags, int stream, const byte *body, int size) {
  struct call *call = &calls[stream / 2];
  if (type == DATA) on_data(stream, body, size);
  if (type == WINDOW_UPDATE && stream) call->window += word_at(body);
  if (type == WINDOW_UPDATE && !stream) window += word_at(body);
  if (type == PING && flags != ACK) queue_frame(PING, ACK, 0, body, size);
  if (type == SETTINGS && flags != ACK) on_settings(body, size);
  if (!call->ended && (type == RST_STREAM || (type == HEADERS && flags & END_STREAM))) {
    call->ended = true;
    if (call->answered && type != RST_STREAM && operation != WATCH) {
      count_success(call->due);
    } else {
      failed++;
    }
  }
}

// --- the connection

static void start_tls(const char *directory) {
  SSL_CTX *context = SSL_CTX_new(TLS_client_method());
  if (chdir(directory) || SSL_CTX_use_certificate_chain_file(context, "tls.crt") != 1 ||
      SSL_CTX_use_PrivateKey_file(context, "tls.key", SSL_FILETYPE_PEM) != 1 ||
      SSL_CTX_load_verify_locations(context, "ca.crt", NULL) != 1) {
    errx(1, "cannot read the certificates in %s", directory);
  }
  // Real clients use this group, but OpenSSL's configuration may prefer a slower one.
  if (SSL_CTX_set1_groups_list(context, "X25519") != 1) errx(1, "OpenSSL lacks X25519");
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER, NULL);
  SSL_CTX_set_alpn_protos(context, (const byte *)"\2h2", 3);
  SSL_CTX_set_mode(context, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
  tls = SSL_new(context);
  SSL_set_fd(tls, server);
  if (SSL_connect(tls) != 1) errx(1, "the TLS handshake failed");
}

static bool connect_to(const char *host, const char *certificates) {
  struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(2379), .sin_addr = {inet_addr(host)}};
  server = socket(AF_INET, SOCK_STREAM, 0);
  if (server < 0) err(1, "socket");
  setsockopt(server, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
  if (connect(server, (void *)&address, sizeof address)) return false;
  if (certificates) start_tls(certificates);
  fcntl(server, F_SETFL, O_NONBLOCK);
  output_size = snprintf((char *)output, sizeof output, "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
  queue_frame(SETTINGS, 0, 0, (byte[]){0, INITIAL_WINDOW_SIZE, 0x40, 0, 0, 0}, 6);
  return_window(0, 1 << 30);
  return true;
}

static void send_output(void) {
  long size = !output_size ? 0 : tls ? SSL_write(tls, output, output_size) : write(server, output, output_size);
  if (size > 0) memmove(output, output + size, output_size -= size);
}

// Returns false if the connection is broken. The buffer has room for a whole TLS record, so OpenSSL keeps none back.
static bool receive_input(void) {
  long room = sizeof input - input_size, at = 0;
  long size = tls ? SSL_read(tls, input + input_size, room) : read(server, input + input_size, room);
  if (size <= 0) return tls && SSL_get_error(tls, size) == SSL_ERROR_WANT_READ;
  input_size += size;
  while (input_size - at >= FRAME_HEADER_BYTES) {
    const byte *frame = input + at;
    long length = word_at(frame) >> 8;
    if (input_size - at < FRAME_HEADER_BYTES + length) break;
    on_frame(frame[3], frame[4], word_at(frame + 5), frame + FRAME_HEADER_BYTES, length);
    at += FRAME_HEADER_BYTES + length;
  }
  memmove(input, input + at, input_size -= at);
  return true;
}

// --- the run

// Returns false if the connection broke.
static bool run(long in_flight, double per_second, double end, long count) {
  double due = now();
  for (double time = due; time < end + GRACE_SECONDS; time = now()) {
    bool has_more, has_room;
    for (;;) {
      has_more = started < count && time < end;
      has_room = started - succeeded - failed < fmin(in_flight, max_streams);
      if (!has_more || !has_room || due > time) break;
      start_call(per_second > 0 ? due : time);
      if (per_second > 0) due -= log1p(-drand48()) / per_second;
    }
    if (operation == WATCH ? time > end : !has_more && started == succeeded + failed) break;
    queue_bodies();
    bool has_more_output = is_output_full();
    send_output();
    struct pollfd file = {server, POLLIN | (output_size || has_more_output ? POLLOUT : 0), 0};
    poll_until(&file, 1, has_more && has_room ? fmin(due, time + .5) : time + .5);
    if (file.revents & ~POLLOUT && !receive_input()) return false;
  }
  return true;
}

static int ascending(const void *first, const void *second) {
  float a = *(const float *)first, b = *(const float *)second;
  return (a > b) - (a < b);
}

// Sorts that part of the latencies.
static float p99(long first, long end) {
  qsort(latencies + first, end - first, sizeof *latencies, ascending);
  return end > first ? latencies[first + (end - first) * 99 / 100] : 0;
}

// The wait for lost calls after the load has stopped is no gap.
static void report(double begin, double stop, bool broke) {
  double end = now(), gap = fmax(longest_gap, fmin(end, stop) - last_success);
  float early_p99 = p99(0, early);
  float later_p99 = p99(early, succeeded);
  float whole_p99 = p99(0, succeeded);
  printf("{\"ok\":%ld,\"failed\":%ld,\"seconds\":%.3f,\"p50_ms\":%.2f,\"p99_ms\":%.2f,\"early_p99_ms\":%.2f,"
         "\"later_p99_ms\":%.2f,\"gap_ms\":%.0f}\n",
         succeeded, (operation == WATCH ? failed : started - succeeded) + broke, end - begin, latencies[succeeded / 2],
         whole_p99, early_p99, later_p99, 1e3 * gap);
}

int main(int argc, char **argv) {
  if (argc != 10 && argc != 11) errx(2, "see load.c for the arguments");
  while (operation < OPERATIONS && strcmp(argv[2], NAMES[operation])) operation++;
  prefix = argv[3];
  keys = atol(argv[4]);
  value_bytes = atol(argv[5]);
  if (operation == OPERATIONS || strlen(prefix) > 80 || keys < 1 || value_bytes < STAMP_BYTES ||
      value_bytes >= (long)sizeof noise) {
    errx(2, "an argument is out of range");
  }
  signal(SIGPIPE, SIG_IGN);
  srand48(getpid());
  for (size_t i = 0; i < sizeof noise; i += 4) write_word(noise + i, mrand48());
  bool connected = connect_to(argv[1], argv[10]);
  double begin = last_success = now(), stop = begin + atof(argv[8]);
  early_end = begin + EARLY_SECONDS;
  report(begin, stop, !connected || !run(atol(argv[6]), atof(argv[7]), stop, fmin(atol(argv[9]), MAX_CALLS)));
}
