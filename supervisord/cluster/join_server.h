/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * join_server - serves tickets to joining nodes; see join_frame.h.
 *
 * A joining node has no cluster key yet, so these connections are not authenticated. They therefore
 * have their own few slots and never occupy those of request_server. The server keeps no list of
 * tickets: root creates them as files in a tmpfs, named by their IDs. It cannot delete them, so
 * it records a revocation as an empty file in a directory of its own.
 */
#ifndef SUPERVISORD_CLUSTER_JOIN_SERVER_H
#define SUPERVISORD_CLUSTER_JOIN_SERVER_H

#include <limits.h>

#include "base/file.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/os/process.h"
#include "supervisord/cluster/join_frame.h"

#define JOIN_SERVER_TICKET_DIR      PROCESS_RUNTIME_DIR "/tickets"
#define JOIN_SERVER_REVOCATION_DIR  PROCESS_RUNTIME_DIR "/reghad"
#define JOIN_SERVER_CONNECTIONS_MAX 8

struct join_server_dirs {
    const char *tickets, *revocations;
};

struct join_connection {
    struct join_server *server;
    struct loop_io io; /* fd is -1 while the slot is free. */
    struct loop_timer timer;
    struct address source;
    struct monotime accepted_at;
    bool is_from_peer;
    uint8_t request[JOIN_FRAME_SEALED_REQUEST_BYTES];
    size_t request_bytes;
    struct file reply; /* Has no bytes until the request is granted. */
    size_t sent_bytes;
};

/* Called for a connection that ended without a join request. */
typedef void join_server_reject_fn(void *owner, const struct address *source);

struct join_server {
    struct loop *loop;
    struct join_server_dirs dirs;
    join_server_reject_fn *on_reject;
    void *owner;
    struct log_limit log_limits[JOIN_FRAME_WRONG_ADDRESS + 1]; /* One per enum join_frame_status. */
    struct join_connection connections[JOIN_SERVER_CONNECTIONS_MAX];
};

void join_server_init(struct join_server *server, struct loop *loop,
                      join_server_reject_fn *on_reject, void *owner);
void join_server_fini(struct join_server *server);

/*
 * Takes ownership of the connection `fd`. `request` holds the first JOIN_FRAME_REQUEST_BYTES of the
 * connection if it comes from another listed node, and is NULL otherwise.
 */
void join_server_accept(struct join_server *server, int fd, const struct address *source,
                        const uint8_t *request, struct monotime now);

void join_server_format_ticket_path(const char *ticket_dir, const struct join_frame_id *id,
                                    char ret_path[PATH_MAX]);

/* Opens a ticket file and reads its header. Returns the descriptor or a negative errno. */
int join_server_open_ticket(const char *path, struct join_frame_header *ret_header);

/* Revokes the existing tickets for `address`. `is_used` if that host has completed its join. */
void join_server_revoke(const struct join_server_dirs *dirs, const struct address *address,
                        bool is_used);

#endif
