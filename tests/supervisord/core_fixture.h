/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * core_fixture - the real core on top of world_fixture, for tests of the core's callers.
 *
 * Functions that need files, sockets or other processes are mocked (replace.h): they record the
 * call and return `result`.
 */
#ifndef TESTS_CORE_FIXTURE_H
#define TESTS_CORE_FIXTURE_H

#include "supervisord/core/core.h"
#include "tests/supervisord/world_fixture.h"

struct core_fixture {
    struct world_fixture world;
    struct core core;
    int result; /* What the mocks return: 0 or a negative errno. */
    int reloads, checks, handovers, published, diffs, requests_sent;
    uint32_t read_serial;
    char request_body[128]; /* Body of the last request to another node. */
    struct outgoing_request last_request;
};

/* A single global instance, because the mocked functions have no user data pointer. */
extern struct core_fixture core_fixture;

/*
 * Initializes the fixture like world_fixture_init(). Afterwards the core's copy of the world is the
 * valid one.
 */
void core_fixture_init(void);

/*
 * Makes every peer report that it is eligible to take over the first router. Initially none does.
 */
void core_fixture_make_peers_eligible(void);

/* Simulates the peer's reply to the last request. */
void core_fixture_reply(int32_t result, const char *text);

#endif
