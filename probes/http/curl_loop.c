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
 * Transfers are spread over several libcurl multi handles to keep each connection cache small.
 * libcurl scans a handle's cache once per second and restarts the scan for each dead connection.
 * With a single handle and a thousand connections that close together, the scan would take 100 ms.
 */
#define MULTI_HANDLE_INDEX_BITS 4
#define MULTI_HANDLE_COUNT      (1 << MULTI_HANDLE_INDEX_BITS)

/*
 * Size of the connection cache: enough to keep one connection per server open between attempts.
 * libcurl's default is four per running transfer.
 */
#define CACHED_CONNECTIONS_MAX 2048L

struct multi_handle {
    struct probe_curl_loop *curl_loop;
    CURLM *multi; /* The libcurl multi handle; created on first use. */
    int transfer_count;
    struct loop_timer timer;
};

struct probe_curl_loop {
    struct loop *loop;
    /* Timestamp of the event loop callback that is currently calling libcurl. */
    struct monotime now;
    struct socket_watch *free_socket_watches;
    struct multi_handle multi_handles[MULTI_HANDLE_COUNT];
};

static struct socket_watch *alloc_socket_watch(struct probe_curl_loop *curl_loop)
{
    struct socket_watch *socket_watch = curl_loop->free_socket_watches;

    if (socket_watch == NULL)
        return calloc(1, sizeof(*socket_watch));
    curl_loop->free_socket_watches = socket_watch->next_free;
    return socket_watch;
}

static void release_socket_watch(struct probe_curl_loop *curl_loop,
                                 struct socket_watch *socket_watch)
{
    loop_io_stop(curl_loop->loop, &socket_watch->io);
    socket_watch->next_free = curl_loop->free_socket_watches;
    curl_loop->free_socket_watches = socket_watch;
}

static void report_completed_transfers(struct multi_handle *multi_handle)
{
    const CURLMsg *message;
    int messages_left;

    while ((message = curl_multi_info_read(multi_handle->multi, &messages_left)) != NULL) {
        struct probe_curl_transfer *transfer = NULL;

        if (message->msg != CURLMSG_DONE)
            continue;
        curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &transfer);
        /* The callback may add and remove transfers, which frees `message`. */
        transfer->on_done(transfer, (int)message->data.result, multi_handle->curl_loop->now);
    }
}

static void run_socket_action(struct multi_handle *multi_handle, curl_socket_t fd, int events,
                              struct monotime now)
{
    struct probe_curl_loop *const curl_loop = multi_handle->curl_loop;
    int running_count;

    curl_loop->now = now;
    /* Errors are reported per transfer, so the return value is not needed. */
    (void)curl_multi_socket_action(multi_handle->multi, fd, events, &running_count);
    /*
     * Read the clock again: a fast server can respond during the call above, so `now` would
     * understate the response time.
     */
    curl_loop->now = monotime_now();
    report_completed_transfers(multi_handle);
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

static int watch_socket(CURL *easy_handle, curl_socket_t fd, int poll_action, void *owner,
                        void *socket_data)
{
    struct multi_handle *const multi_handle = owner;
    struct probe_curl_loop *const curl_loop = multi_handle->curl_loop;
    struct socket_watch *socket_watch = socket_data;

    (void)easy_handle;
    if (poll_action == CURL_POLL_REMOVE) {
        if (socket_watch != NULL)
            release_socket_watch(curl_loop, socket_watch);
        curl_multi_assign(multi_handle->multi, fd, NULL);
        return 0;
    }
    if (socket_watch == NULL) {
        socket_watch = alloc_socket_watch(curl_loop);
        if (socket_watch == NULL)
            return -1;
        socket_watch->io = (struct loop_io){
            .name = "probe transfer", .fd = fd, .handler = handle_socket, .owner = multi_handle};
        curl_multi_assign(multi_handle->multi, fd, socket_watch);
    }
    return loop_io_start(curl_loop->loop, &socket_watch->io,
                         (poll_action & CURL_POLL_IN ? (unsigned)LOOP_READ : 0) |
                             (poll_action & CURL_POLL_OUT ? (unsigned)LOOP_WRITE : 0));
}

/* Even a timeout of 0 must go through the timer, because libcurl is not re-entrant. */
static int set_timer(CURLM *multi, long timeout_ms, void *owner)
{
    struct multi_handle *const multi_handle = owner;
    struct probe_curl_loop *const curl_loop = multi_handle->curl_loop;

    (void)multi;
    if (timeout_ms >= 0)
        return loop_timer_set(curl_loop->loop, &multi_handle->timer,
                              monotime_add(curl_loop->now, timeout_ms * NS_PER_MS));
    loop_timer_cancel(curl_loop->loop, &multi_handle->timer);
    return 0;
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

int probe_curl_loop_new(struct loop *loop, struct probe_curl_loop **ret_curl_loop, struct err *err)
{
    struct probe_curl_loop *curl_loop;

    if (sigaction(SIGPIPE, &(struct sigaction){.sa_handler = SIG_IGN}, NULL) < 0)
        return err_set(err, EINVAL, "cannot ignore SIGPIPE");
    if (curl_global_init_mem(CURL_GLOBAL_DEFAULT, malloc, wipe_and_free, wipe_and_realloc, strdup,
                             calloc) != CURLE_OK)
        return err_set(err, ENOMEM, "cannot initialize libcurl");
    curl_loop = calloc(1, sizeof(*curl_loop));
    if (curl_loop == NULL) {
        curl_global_cleanup();
        return err_set(err, ENOMEM, "out of memory for the HTTP client of the probes");
    }
    curl_loop->loop = loop;
    for (size_t i = 0; i < MULTI_HANDLE_COUNT; i++) {
        curl_loop->multi_handles[i].curl_loop = curl_loop;
        loop_timer_init(&curl_loop->multi_handles[i].timer, "probe transfers", handle_timer,
                        &curl_loop->multi_handles[i]);
    }
    *ret_curl_loop = curl_loop;
    return 0;
}

void probe_curl_loop_free(struct probe_curl_loop *curl_loop)
{
    if (curl_loop == NULL)
        return;
    for (size_t i = 0; i < MULTI_HANDLE_COUNT; i++) {
        curl_multi_cleanup(curl_loop->multi_handles[i].multi); /* Harmless if the handle is NULL. */
        loop_timer_cancel(curl_loop->loop, &curl_loop->multi_handles[i].timer);
    }
    for (struct socket_watch *socket_watch = curl_loop->free_socket_watches, *next;
         socket_watch != NULL; socket_watch = next) {
        next = socket_watch->next_free;
        free(socket_watch);
    }
    free(curl_loop);
    curl_global_cleanup();
}

/*
 * Maps an easy handle to a fixed multi handle by Fibonacci hashing: the multiplier is 2^64 divided
 * by the golden ratio.
 */
static struct multi_handle *get_multi_handle(struct probe_curl_loop *curl_loop,
                                             const void *easy_handle)
{
    const uint64_t hash = (uint64_t)(uintptr_t)easy_handle * UINT64_C(0x9e3779b97f4a7c15);

    return &curl_loop->multi_handles[hash >> (64 - MULTI_HANDLE_INDEX_BITS)];
}

static int open_multi_handle(struct multi_handle *multi_handle)
{
    multi_handle->multi = curl_multi_init();
    if (multi_handle->multi == NULL)
        return -ENOMEM;
    curl_multi_setopt(multi_handle->multi, CURLMOPT_SOCKETFUNCTION, watch_socket);
    curl_multi_setopt(multi_handle->multi, CURLMOPT_SOCKETDATA, multi_handle);
    curl_multi_setopt(multi_handle->multi, CURLMOPT_TIMERFUNCTION, set_timer);
    curl_multi_setopt(multi_handle->multi, CURLMOPT_TIMERDATA, multi_handle);
    curl_multi_setopt(multi_handle->multi, CURLMOPT_MAXCONNECTS, CACHED_CONNECTIONS_MAX);
    return 0;
}

/*
 * Connects and sends right away, because waiting for libcurl's 0 ms timer would cost a loop
 * iteration. If the transfer already completes here, it is reported in the next iteration, after
 * the caller has returned.
 */
static void start_transfer_immediately(struct multi_handle *multi_handle, struct monotime now)
{
    int running_count = 0;

    (void)curl_multi_socket_action(multi_handle->multi, CURL_SOCKET_TIMEOUT, 0, &running_count);
    /* Cannot fail: the loop already has capacity for this timer. */
    if (running_count < multi_handle->transfer_count)
        (void)loop_timer_set(multi_handle->curl_loop->loop, &multi_handle->timer, now);
}

int probe_curl_loop_add_transfer(struct probe_curl_loop *curl_loop, void *easy_handle,
                                 struct monotime now)
{
    struct multi_handle *const multi_handle = get_multi_handle(curl_loop, easy_handle);

    if (multi_handle->multi == NULL && open_multi_handle(multi_handle) < 0)
        return -ENOMEM;
    curl_loop->now = now;
    if (curl_multi_add_handle(multi_handle->multi, easy_handle) != CURLM_OK)
        return -ENOMEM;
    multi_handle->transfer_count++;
    start_transfer_immediately(multi_handle, now);
    return 0;
}

void probe_curl_loop_remove_transfer(struct probe_curl_loop *curl_loop, void *easy_handle,
                                     struct monotime now)
{
    struct multi_handle *const multi_handle = get_multi_handle(curl_loop, easy_handle);

    curl_loop->now = now;
    multi_handle->transfer_count -=
        curl_multi_remove_handle(multi_handle->multi, easy_handle) == CURLM_OK;
}
