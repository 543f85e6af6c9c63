/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "probes/http/curl_loop.h"

#include <errno.h>
#include <malloc.h>
#include <signal.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <curl/curl.h>

/*
 * A socket watched on behalf of libcurl. Entries are recycled through a free list and freed with
 * the loop.
 */
struct socket_watch {
    struct loop_io io;
    struct socket_watch *next_free;
};

/*
 * Transfers are spread over several libcurl multi handles (shards). libcurl scans all cached
 * connections of a multi handle once per second, and restarts the scan for each dead one. With a
 * single handle and a thousand connections that close together, this takes 100 ms.
 */
#define SHARD_BITS  4
#define SHARD_COUNT (1 << SHARD_BITS)

/*
 * Size of the connection cache: enough to keep one connection per server open between attempts.
 * libcurl's default is four per running transfer.
 */
#define CACHED_CONNECTIONS_MAX 2048L

struct shard {
    struct probe_curl_loop *curl_loop;
    CURLM *multi; /* The libcurl multi handle; created on first use. */
    int transfer_count;
    struct loop_timer timer;
};

struct probe_curl_loop {
    struct loop *loop;
    /* Timestamp of the event loop callback that is currently calling libcurl. */
    struct monotime now;
    struct socket_watch *free_watches;
    struct shard shards[SHARD_COUNT];
};

static struct socket_watch *alloc_watch(struct probe_curl_loop *curl)
{
    struct socket_watch *socket_watch = curl->free_watches;

    if (socket_watch == NULL)
        return calloc(1, sizeof(*socket_watch));
    curl->free_watches = socket_watch->next_free;
    return socket_watch;
}

static void release_watch(struct probe_curl_loop *curl, struct socket_watch *socket_watch)
{
    loop_io_stop(curl->loop, &socket_watch->io);
    socket_watch->next_free = curl->free_watches;
    curl->free_watches = socket_watch;
}

static void report_completed_transfers(struct shard *shard)
{
    const CURLMsg *message;
    int messages_left;

    while ((message = curl_multi_info_read(shard->multi, &messages_left)) != NULL) {
        struct probe_curl_transfer *transfer = NULL;

        if (message->msg != CURLMSG_DONE)
            continue;
        curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &transfer);
        /* The callback may add and remove transfers, which frees `message`. */
        transfer->on_done(transfer, (int)message->data.result, shard->curl_loop->now);
    }
}

static void run_socket_action(struct shard *shard, curl_socket_t fd, int events,
                              struct monotime now)
{
    struct probe_curl_loop *const curl = shard->curl_loop;
    int running_count;

    curl->now = now;
    /* Errors are reported per transfer, so the return value is not needed. */
    (void)curl_multi_socket_action(shard->multi, fd, events, &running_count);
    /*
     * Read the clock again: a fast server can respond during the call above, so `now` would
     * understate the response time.
     */
    curl->now = monotime_now();
    report_completed_transfers(shard);
}

static void handle_socket(struct loop_io *io, unsigned events, struct monotime now)
{
    run_socket_action(io->owner, io->fd,
                      (events & LOOP_READ ? CURL_CSELECT_IN : 0) |
                          (events & LOOP_WRITE ? CURL_CSELECT_OUT : 0),
                      now);
}

static void handle_timer(struct loop_timer *timer, struct monotime now)
{
    run_socket_action(timer->owner, CURL_SOCKET_TIMEOUT, 0, now);
}

static int watch_socket(CURL *easy, curl_socket_t fd, int what, void *owner, void *socket_data)
{
    struct shard *const shard = owner;
    struct probe_curl_loop *const curl = shard->curl_loop;
    struct socket_watch *socket_watch = socket_data;

    (void)easy;
    if (what == CURL_POLL_REMOVE) {
        if (socket_watch != NULL)
            release_watch(curl, socket_watch);
        curl_multi_assign(shard->multi, fd, NULL);
        return 0;
    }
    if (socket_watch == NULL) {
        socket_watch = alloc_watch(curl);
        if (socket_watch == NULL)
            return -1;
        socket_watch->io = (struct loop_io){
            .name = "probe transfer", .fd = fd, .handler = handle_socket, .owner = shard};
        curl_multi_assign(shard->multi, fd, socket_watch);
    }
    return loop_io_start(curl->loop, &socket_watch->io,
                         (what & CURL_POLL_IN ? (unsigned)LOOP_READ : 0) |
                             (what & CURL_POLL_OUT ? (unsigned)LOOP_WRITE : 0));
}

/* Even a timeout of 0 must go through the timer, because libcurl is not re-entrant. */
static int set_timer(CURLM *multi, long timeout_ms, void *owner)
{
    struct shard *const shard = owner;
    struct probe_curl_loop *const curl = shard->curl_loop;

    (void)multi;
    if (timeout_ms >= 0)
        return loop_timer_set(curl->loop, &shard->timer,
                              monotime_add(curl->now, timeout_ms * NS_PER_MS));
    loop_timer_cancel(curl->loop, &shard->timer);
    return 0;
}

static int ignore_sigpipe(void)
{
    struct sigaction action;

    if (sigaction(SIGPIPE, NULL, &action) < 0)
        return -errno;
    if (action.sa_handler != SIG_DFL)
        return 0;
    action = (struct sigaction){.sa_handler = SIG_IGN};
    return sigaction(SIGPIPE, &action, NULL) < 0 ? -errno : 0;
}

/*
 * libcurl keeps copies of passwords and tokens, so all of its memory is wiped before it is freed.
 */
static void wipe_and_free(void *memory)
{
    if (memory != NULL)
        explicit_bzero(memory, malloc_usable_size(memory));
    free(memory);
}

static void *wipe_and_realloc(void *memory, size_t bytes)
{
    const size_t old_bytes = memory != NULL ? malloc_usable_size(memory) : 0;
    void *const new_memory = old_bytes < bytes ? malloc(bytes) : memory;

    if (new_memory == NULL || new_memory == memory)
        return new_memory;
    if (old_bytes > 0)
        memcpy(new_memory, memory, old_bytes);
    wipe_and_free(memory);
    return new_memory;
}

int probe_curl_loop_new(struct loop *loop, struct probe_curl_loop **ret_curl, struct err *err)
{
    struct probe_curl_loop *curl;

    if (ignore_sigpipe() < 0)
        return err_set(err, EINVAL, "cannot ignore SIGPIPE");
    if (curl_global_init_mem(CURL_GLOBAL_DEFAULT, malloc, wipe_and_free, wipe_and_realloc, strdup,
                             calloc) != CURLE_OK)
        return err_set(err, ENOMEM, "cannot initialize libcurl");
    curl = calloc(1, sizeof(*curl));
    if (curl == NULL) {
        curl_global_cleanup();
        return err_set(err, ENOMEM, "no memory for the probes' transfers");
    }
    curl->loop = loop;
    for (size_t i = 0; i < SHARD_COUNT; i++) {
        curl->shards[i].curl_loop = curl;
        loop_timer_init(&curl->shards[i].timer, "probe transfers", handle_timer, &curl->shards[i]);
    }
    *ret_curl = curl;
    return 0;
}

void probe_curl_loop_free(struct probe_curl_loop *curl)
{
    if (curl == NULL)
        return;
    for (size_t i = 0; i < SHARD_COUNT; i++) {
        curl_multi_cleanup(curl->shards[i].multi); /* Harmless if the handle is NULL. */
        loop_timer_cancel(curl->loop, &curl->shards[i].timer);
    }
    for (struct socket_watch *socket_watch = curl->free_watches, *next; socket_watch != NULL;
         socket_watch = next) {
        next = socket_watch->next_free;
        free(socket_watch);
    }
    free(curl);
    curl_global_cleanup();
}

/*
 * Maps a handle to a fixed shard by Fibonacci hashing: the multiplier is 2^64 divided by the golden
 * ratio.
 */
static struct shard *get_shard(struct probe_curl_loop *curl, const void *easy)
{
    const uint64_t hash = (uint64_t)(uintptr_t)easy * UINT64_C(0x9e3779b97f4a7c15);

    return &curl->shards[hash >> (64 - SHARD_BITS)];
}

static int open_shard(struct shard *shard)
{
    shard->multi = curl_multi_init();
    if (shard->multi == NULL)
        return -ENOMEM;
    curl_multi_setopt(shard->multi, CURLMOPT_SOCKETFUNCTION, watch_socket);
    curl_multi_setopt(shard->multi, CURLMOPT_SOCKETDATA, shard);
    curl_multi_setopt(shard->multi, CURLMOPT_TIMERFUNCTION, set_timer);
    curl_multi_setopt(shard->multi, CURLMOPT_TIMERDATA, shard);
    curl_multi_setopt(shard->multi, CURLMOPT_MAXCONNECTS, CACHED_CONNECTIONS_MAX);
    return 0;
}

/*
 * Connects and sends right away, because waiting for libcurl's 0 ms timer would cost a loop
 * iteration. If the transfer already completes here, it is reported in the next iteration, after
 * the caller has returned.
 */
static void start_transfer_immediately(struct shard *shard, struct monotime now)
{
    int running_count = 0;

    (void)curl_multi_socket_action(shard->multi, CURL_SOCKET_TIMEOUT, 0, &running_count);
    /* Cannot fail: the loop already has capacity for this timer. */
    if (running_count < shard->transfer_count)
        (void)loop_timer_set(shard->curl_loop->loop, &shard->timer, now);
}

int probe_curl_loop_add(struct probe_curl_loop *curl, void *easy, struct monotime now)
{
    struct shard *const shard = get_shard(curl, easy);

    if (shard->multi == NULL && open_shard(shard) < 0)
        return -ENOMEM;
    curl->now = now;
    if (curl_multi_add_handle(shard->multi, easy) != CURLM_OK)
        return -ENOMEM;
    shard->transfer_count++;
    start_transfer_immediately(shard, now);
    return 0;
}

void probe_curl_loop_remove(struct probe_curl_loop *curl, void *easy, struct monotime now)
{
    struct shard *const shard = get_shard(curl, easy);

    curl->now = now;
    shard->transfer_count -= curl_multi_remove_handle(shard->multi, easy) == CURLM_OK;
}

int probe_curl_loop_socket(void *easy)
{
    curl_socket_t fd = CURL_SOCKET_BAD;

    return curl_easy_getinfo(easy, CURLINFO_ACTIVESOCKET, &fd) == CURLE_OK ? fd : -1;
}

int probe_curl_loop_send(void *easy, const char *bytes, size_t size)
{
    size_t sent_bytes = 0;

    return curl_easy_send(easy, bytes, size, &sent_bytes) == CURLE_OK && sent_bytes == size ? 0
                                                                                            : -EIO;
}

ssize_t probe_curl_loop_receive(void *easy, char *bytes, size_t size)
{
    size_t received_bytes = 0;

    switch ((int)curl_easy_recv(easy, bytes, size, &received_bytes)) {
    case CURLE_OK:
        return (ssize_t)received_bytes;
    case CURLE_AGAIN:
        return -EAGAIN;
    default:
        return -EIO;
    }
}
