/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * version - finds the release of a Garage program.
 *
 * Some builds report only a commit as their version, so the version of the admin API's schema counts.
 */
#ifndef SUPERVISORD_ADMIN_GARAGE_VERSION_H
#define SUPERVISORD_ADMIN_GARAGE_VERSION_H

#include "supervisord/settings/garage_monitor.h"

enum admin_version_support {
    ADMIN_VERSION_UNSUPPORTED,
    ADMIN_VERSION_UNTESTED,
    ADMIN_VERSION_TESTED
};

struct admin_version {
    char text[GARAGE_MONITOR_VERSION_BYTES]; /* Such as "2.2.0". */
    enum admin_version_support support;
};

/* Reads the start of a schema. Both return false if there is no version. */
bool admin_version_parse(const char *schema, struct admin_version *ret_version);

/* Runs the program and waits for it. */
bool admin_version_query(const char *program, struct admin_version *ret_version);

/* Whether `text`, which may be NULL, contains MANAGED_STORE_SAFE_VERSION or a later patch level. */
bool admin_version_names_patched_build(const char *text);

/* Runs the program and waits for it. */
bool admin_version_is_program_patched(const char *program);

/* Whether MANAGED_STORE_TEST_MARKER exists. */
bool admin_version_is_unpatched_accepted(void);

#endif
