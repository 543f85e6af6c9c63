/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/adopt/takeover/report.h"

#include <string.h>

#include <json.h>

#include "base/cleanup.h"
#include "supervisord/tools/setup/adopt/takeover/files.h"
#include "supervisord/tools/setup/adopt/takeover/old_registry.h"
#include "supervisord/tools/setup/model/config.h"
#include "supervisord/tools/setup/system/terminal/admins.h"

#define OLD_CONFIG_COPY SETUP_CONFIG_REGISTRY_PATH ".before-setup"

void setup_takeover_report_abandoned_images(const struct setup_facts *facts)
{
    CLEANUP(setup_old_registry_fini) struct setup_old_registry old = {.info.port = 0};
    struct err ignored_err;

    if (setup_old_registry_load(&old, &ignored_err) < 0 ||
        setup_old_registry_has_same_storage(&old.info, &facts->registry) ||
        setup_old_registry_check_images(&old, &ignored_err) < 0)
        return;
    fprintf(
        stderr,
        "Warning: this machine's docker-registry has images in %s, and the cluster has another\n"
        "storage. The images are kept. To serve them, run this when all nodes have joined:\n"
        "  reghactl import %s\n",
        old.location.name,
        backup_location_is_directory(&old.location) ? old.location.name : OLD_CONFIG_COPY);
}

bool setup_takeover_report_next_step(const struct setup_facts *facts)
{
    char node[SETTINGS_NAME_BYTES];

    if (facts->machine->join && setup_takeover_files_read_marker(node)) {
        printf("\nNext: when all nodes have joined, repeat setup on %s, which moves the images.\n",
               node);
        return true;
    }
    if (setup_step_is_takeover(facts->step) && !facts->choices->is_move_pending &&
        facts->is_new_node)
        setup_takeover_report_end(facts->machine);
    return facts->choices->is_move_pending;
}

void setup_takeover_report_pending_move(struct admin_call *call)
{
    if (call->json)
        json_object_object_add(call->json, "move_pending", json_object_new_boolean(true));
    puts(
        "\nThe images are still in their old storage. Until they have moved, there may be no failover.\n"
        "Clients should use the VIP from now on, because the move restarts the registry.\n"
        "Next: join the other nodes, and then repeat this command here, with the same storage.");
}

void setup_takeover_report_end(const struct setup_machine *machine)
{
    puts("\nThe registry is adopted. Its former configuration is in " SETUP_TAKEOVER_FILES_DIR ".\n"
         "For failover, clients must use the VIP: point the registry's DNS name at it.");
    if (!machine->has_login || strcmp(machine->registry.auth_backend, "htpasswd") != 0)
        return;
    puts("Change users with `reghactl user`. An edit of the htpasswd file needs `reghactl apply`.\n"
         "Clients log in as before. To turn on roles with these users as admins, run\n"
         "`reghactl setup --recommended`:");
    setup_admins_print(machine->registry.htpasswd_path, stdout);
}
