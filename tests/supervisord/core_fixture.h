/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * core_fixture - the real core on the world of world_fixture, for tests of those who call it.
 *
 * Calls that need files, sockets or other processes are replaced (replace.h): they note what was asked for,
 * and return `result`.
 */
#ifndef TESTS_CORE_FIXTURE_H
#define TESTS_CORE_FIXTURE_H

#include "supervisord/core/core.h"
#include "tests/supervisord/world_fixture.h"

struct core_fixture {
    struct world_fixture world;
    struct core core;
    int result; /* 0 or a negative errno */
    int reloads, checks, handovers, published, diffs, requests_sent;
    uint32_t read_serial;
    char request_body[128]; /* to another node */
    struct requests_outgoing last_request;
};

/* There is one, for functions that are replaced have no owner. */
extern struct core_fixture core_fixture;

/* As world_fixture_init(). From then on the world is that of the core. */
void core_fixture_init(void);

/* Each node that is heard could take over what this one holds; at first none says so. */
void core_fixture_make_peers_eligible(void);

/* The other node answers the last question. */
void core_fixture_reply(int32_t result, const char *text);

#endif
