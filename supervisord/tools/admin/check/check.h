/* SPDX-License-Identifier: GPL-2.0-or-later */
/* check - runs the client check for a registry of the configuration. */
#ifndef SUPERVISORD_ADMIN_CHECK_CHECK_H
#define SUPERVISORD_ADMIN_CHECK_CHECK_H

#include "probes/check/message.h"
#include "supervisord/settings/settings.h"
#include "supervisord/tools/admin/config/snapshot.h"

/* All members are optional. */
struct admin_check_request {
    const char *registry;        /* By default the first one. */
    const char *image;           /* Must exist. Its pull causes notifications, as any other does. */
    const char *user, *password; /* Replace the probes' login. */
    bool connects_to_vip;        /* Do not resolve the name, unless it is a reverse proxy's. */
    bool skips_upload;
    /* Receives reghad's lines about the errors of real clients, if it answers. The caller frees them. */
    char **ret_client_errors;
};

/* Blocks for one run with this node's active files. It needs neither the lock nor reghad. */
int admin_check_run(const struct admin_check_request *request,
                    struct probe_check_result *ret_result, struct err *err);

/* `settings` is the result of admin_stage_validate() for `files`. */
int admin_check_run_with_files(const struct admin_check_request *request,
                               const struct admin_snapshot *files, const struct settings *settings,
                               struct probe_check_result *ret_result, struct err *err);

/* Only for the first registry, because setup pushes the probes' image to no other. */
void admin_check_advise_on_missing_image(const struct probe_check_result *result, FILE *out);

#endif
