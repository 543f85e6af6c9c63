/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * renewal_report - the file in which regha-admin leaves a failed automatic renewal for reghad.
 *
 * The file is on tmpfs, so the functions do not block.
 */
#ifndef SUPERVISORD_SETTINGS_RENEWAL_REPORT_H
#define SUPERVISORD_SETTINGS_RENEWAL_REPORT_H

#include <stdint.h>

#include "base/err.h"

struct renewal_report {
    int64_t wall_ns;       /* End of the attempt. */
    int64_t expiry_s;      /* Identifies the certificate that was due. */
    bool needs_other_node; /* certbot has obtained nothing here; another node may succeed. */
    struct err cause;
};

/* Returns 0 or a negative errno. */
int renewal_report_save(const char *registry, const struct renewal_report *report);
void renewal_report_remove(const char *registry);

/* The result is all zero if there is no valid file for the certificate that expires at `expiry_s`. */
struct renewal_report renewal_report_load(const char *registry, int64_t expiry_s);

#endif
