/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * helper - does in a child what only a registry's user may do, or what may have to wait.
 *
 * The child becomes the user, does its work and answers with one message and at most one
 * descriptor. At its deadline it is killed, and the owner goes on without it; until it is gone, for
 * it may hang in the kernel, no other one is started.
 */
#ifndef REGISTRY_LAUNCHER_SPAWN_HELPER_H
#define REGISTRY_LAUNCHER_SPAWN_HELPER_H

#include <stdbool.h>
#include <stddef.h>

#include "base/loop.h"
#include "registry-launcher/spawn/process.h"

#define REGISTRY_HELPER_REPLY_BYTES 1024

/* The child runs as another user: check its bytes. */
struct registry_helper_reply {
    const char *failure; /* NULL: it answered; else why not */
    const void *bytes;
    size_t length_bytes;
    int fd; /* or -1; closed after done(), unless that takes it and sets -1 */
};

struct registry_helper {
    struct loop *loop;
    const char *name;
    void *owner;
    void (*done)(void *owner, struct registry_helper_reply *reply, struct monotime now);
    void (*idle)(void *owner, struct monotime now); /* or NULL: it is gone, another may start */
    bool replied;                                   /* done() was called for this child */
    struct registry_process process;
    struct loop_io reply_io;
    struct loop_io exit_io;
    struct loop_timer deadline;
};

/* The job of the child: answers by registry_helper_answer(socket, ...). */
struct registry_helper_job {
    const char *user;
    void (*work)(const void *argument, int socket);
    const void *argument;
    void (*prepare)(const void *argument); /* or NULL: before it becomes the user */
};

void registry_helper_init(struct registry_helper *helper, struct loop *loop, const char *name,
                          void *owner);

/* Its former child is not gone yet. */
bool registry_helper_is_busy(const struct registry_helper *helper);

/* Returns 0 or a negative errno; done() is not called then. */
int registry_helper_start(struct registry_helper *helper, const struct registry_helper_job *job,
                          int64_t timeout_ns, struct monotime now, struct err *err);

/* Forget what is under way; done() is not called. */
void registry_helper_stop(struct registry_helper *helper);

/* A child that still runs is left to init. */
void registry_helper_fini(struct registry_helper *helper);

/* In the child: send the answer. `fd` or -1. */
void registry_helper_send(int socket, const void *bytes, size_t length_bytes, int fd);

#endif
