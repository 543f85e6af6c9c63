/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/certbot/command.h"

#include <errno.h>

#include "base/cleanup.h"
#include "supervisord/settings/renewal_report.h"
#include "supervisord/tools/admin/certbot/certbot.h"
#include "supervisord/tools/admin/certbot/request.h"

static void print_next_steps(const struct admin_target *target,
                             const struct admin_certbot_settings *settings)
{
    FILE *out = target->change->call->out;

    admin_certbot_print_requirements(settings, out);
    if (admin_certbot_request_get_due_time(target) == 0)
        fputs(
            "The renewals begin once `reghactl certificate renew` on the Active node has obtained "
            "the first certificate.\n",
            out);
    else
        fputs(
            "To test the renewal, run `reghactl certificate renew --rehearse` on the Active node.\n",
            out);
}

static int set_and_commit(struct admin_target *target, const void *settings, struct err *err)
{
    int r =
        admin_certbot_stage_settings(target->change, target->registry->params.name, settings, err);

    if (r >= 0)
        r = admin_change_commit(target->change, err);
    if (r == 0 && !settings && !target->change->call->is_dry_run)
        renewal_report_remove(target->registry->params.name);
    if (r == 0 && settings)
        print_next_steps(target, settings);
    return r;
}

int admin_certbot_command_run(struct admin_call *call, struct err *err)
{
    CLEANUP(admin_certbot_free_settings)
    struct admin_certbot_settings settings = {.credentials = NULL};
    struct admin_certbot_options options = {
        .renewal_path = cli_line_get(call->line, "--from"),
        .server = cli_line_get(call->line, "--server"),
        .authenticator = cli_line_get(call->line, "--authenticator"),
        .credentials_path = cli_line_get(call->line, "--credentials"),
    };
    const char *name;

    if (cli_line_has(call->line, "--off"))
        return admin_target_run_selected(call, set_and_commit, NULL, err);
    for (size_t cursor = 0; (name = cli_line_get_next(call->line, "--name", &cursor));)
        if (admin_ca_add_name(&options.names, name, err) < 0)
            return -EINVAL;
    const int r = admin_certbot_load_settings(&options, &settings, err);
    return r < 0 ? r : admin_target_run_selected(call, set_and_commit, &settings, err);
}
