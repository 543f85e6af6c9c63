/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/backup/adoption.h"

#include "supervisord/tools/admin/backup/freeze.h"
#include "supervisord/tools/admin/users/roles.h"

int admin_adoption_stage_client_port(struct admin_target *target, bool is_running, struct err *err)
{
    const struct admin_roles_realm realm = {.uses_node_proxy = true,
                                            .skips_node_checks = !is_running};
    char address[sizeof(":65535")];
    const struct admin_target_key keys[] = {{.path = "http.addr", .value = address},
                                            {.path = NULL}};

    if (target->info.adoption.uses_node_proxy)
        return admin_roles_set(target, &realm, err);
    snprintf(address, sizeof(address), ":%u", target->info.adoption.port);
    return admin_target_set_keys(target, keys, err);
}

int admin_adoption_end_in_saved(struct admin_target *target, struct err *err)
{
    if (!cluster_state_is(target->registry, CLI_STATE_ADOPTION))
        return 0;
    fputs("Warning: this snapshot is from before an adoption's cutover, so images may be missing.\n"
          "If the old registry's storage still exists, `reghactl import` adds its images.\n"
          "This cluster accepts pushes, even if the old registry was read-only.\n",
          stderr);
    const int r = admin_adoption_stage_client_port(target, false, err);
    return r < 0 ? r : admin_freeze_set(target, false, err);
}
