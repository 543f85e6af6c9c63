/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/config/trial.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/macro.h"
#include "base/monotime.h"
#include "supervisord/bundle/outcome.h"
#include "supervisord/tools/admin/config/daemon.h"

#define TRIAL_TIMEOUT_MIN_NS (30 * NS_PER_S)

int64_t admin_trial_get_timeout_ns(const struct settings *settings)
{
    int64_t start_timeout_ns = 0;

    for (size_t i = 0; i < settings->registry_count; i++)
        start_timeout_ns = MAX(start_timeout_ns, settings->registries[i].start_timeout_ns);
    return TRIAL_TIMEOUT_MIN_NS + (int64_t)(settings->node_count + 2) * start_timeout_ns;
}

int admin_trial_check(const struct settings *settings, const char *command, struct err *err)
{
    char *output = NULL;
    int r = admin_daemon_command(settings, &output, err, "%s", command);

    if (r < 0)
        return r == -ECONNREFUSED ? -EINPROGRESS : r;
    output[strcspn(output, "\n")] = '\0';
    const enum bundle_outcome outcome = bundle_outcome_parse(output);
    if (outcome == BUNDLE_OUTCOME_DEFERRED)
        fprintf(stderr, "Warning: trial %s\n", output);
    else if (outcome != BUNDLE_OUTCOME_SERVING)
        r = err_set(err, outcome == BUNDLE_OUTCOME_FAILED ? EIO : EINPROGRESS, "trial %s", output);
    free(output);
    return r;
}

int admin_trial_wait(const struct settings *settings, const char *command, struct err *err)
{
    const struct monotime deadline =
        monotime_add(monotime_now(), admin_trial_get_timeout_ns(settings));
    int r;

    while ((r = admin_trial_check(settings, command, err)) == -EINPROGRESS) {
        if (monotime_is_deadline_reached(deadline, monotime_now()))
            return -ETIMEDOUT;
        admin_daemon_pause();
    }
    return r;
}
