/* SPDX-License-Identifier: GPL-2.0-or-later */
/* proxy_report - the state of the node proxy's files, which root writes for reghad. */
#ifndef SUPERVISORD_SETTINGS_PROXY_REPORT_H
#define SUPERVISORD_SETTINGS_PROXY_REPORT_H

#include <stdint.h>

#include "base/err.h"

/* The part that heartbeats carry. 0 means none or unknown. */
struct proxy_report_hashes {
    uint32_t loaded_rules, rejected_rules; /* Of the cluster's rules, or of "" without rules. */
    uint32_t web;                          /* Of the installed interface's digest, or of "". */
    uint32_t local_rules, local_web;       /* Of this node's own directories. */
};

struct proxy_report {
    struct proxy_report_hashes hashes;
    struct err nginx_err, web_err; /* "" if there is no error. */
};

uint32_t proxy_report_hash(const char *text); /* Never 0. */

int proxy_report_save(const struct proxy_report *report, struct err *err);

/* Returns all zero if there is no report. The file is on a tmpfs, so this does not block. */
struct proxy_report proxy_report_load(void);

#endif
