/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * http/curl_loop - runs libcurl transfers on our event loop, which watches libcurl's sockets and
 * runs its timer.
 *
 * Never blocks, and is independent of the probe logic. Source: libcurl-multi(3), the multi_socket
 * API.
 */
#ifndef PROBES_HTTP_CURL_LOOP_H
#define PROBES_HTTP_CURL_LOOP_H

#include <sys/types.h>

#include "base/err.h"
#include "base/loop.h"

struct probe_curl_loop;

/*
 * Completion callback of a transfer. The CURLOPT_PRIVATE of each libcurl easy handle must point to
 * this struct.
 */
struct probe_curl_transfer {
    /*
     * Called with the CURLcode when the transfer completes. Runs outside of libcurl, so it may call
     * libcurl.
     */
    void (*on_done)(struct probe_curl_transfer *transfer, int code, struct monotime now);
};

/* Also makes the process ignore SIGPIPE, because OpenSSL writes to closed sockets. */
int probe_curl_loop_new(struct loop *loop, struct probe_curl_loop **ret_curl_loop, struct err *err);
/* Accepts NULL. All transfers must have been removed. */
void probe_curl_loop_free(struct probe_curl_loop *curl_loop);

/*
 * Starts the transfer of an easy handle; completion is reported later. Returns 0 or a negative
 * errno.
 */
int probe_curl_loop_add_transfer(struct probe_curl_loop *curl_loop, void *easy_handle,
                                 struct monotime now);

/* Cancels a running transfer, or releases a completed one. */
void probe_curl_loop_remove_transfer(struct probe_curl_loop *curl_loop, void *easy_handle,
                                     struct monotime now);

#endif
