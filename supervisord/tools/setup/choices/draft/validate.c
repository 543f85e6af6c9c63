/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/choices/draft/validate.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "base/macro.h"
#include "supervisord/tools/admin/tls/public_name.h"
#include "supervisord/tools/admin/users/htpasswd.h"
#include "supervisord/tools/setup/choices/backup.h"
#include "supervisord/tools/setup/choices/garage/store.h"
#include "supervisord/tools/setup/facts/check.h"
#include "supervisord/tools/setup/system/garage/server.h"

/* Only the draft's own nodes may already run regha. */
static int check_added_nodes(const struct setup_machine *machine, const struct setup_answers *old,
                             const struct setup_answers *new, struct err *err)
{
    for (size_t i = 0; i < new->node_count; i++) {
        const char *address = new->nodes[i].address;

        if (!setup_answers_find_address(old, address) &&
            setup_check_is_running_peer(machine, address))
            return err_set(
                err, EADDRINUSE,
                "%s already runs regha; check the address, or run `reghactl reset` there", address);
    }
    return 0;
}

static int check_files(const struct setup_choices *choices, struct err *err)
{
    const char *const paths[] = {choices->certificate_path, choices->private_key_path,
                                 choices->storage_ca_path, choices->garage_config_path,
                                 choices->server.program};

    for (size_t i = 0; i < ARRAY_SIZE(paths); i++)
        if (paths[i] && access(paths[i], R_OK) < 0)
            return err_set_from_errno(
                err,
                "restore the saved file, name another, or run `reghactl reset`; cannot read %s",
                paths[i]);
    return 0;
}

int setup_validate_correction(const struct setup_machine *machine, const struct setup_answers *old,
                              struct setup_choices *choices, struct err *err)
{
    struct setup_answers *answers = &choices->answers;
    bool ignored_must_join;
    int r = setup_check_numbers(answers, err);

    if (r == 0)
        r = check_added_nodes(machine, old, answers, err);
    /* A node of the draft may still have the old VIP. */
    if (r == 0 && (strcmp(answers->virtual_address, old->virtual_address) != 0 ||
                   setup_answers_find_address(answers, answers->virtual_address)))
        r = setup_check_virtual_address(machine, answers, &ignored_must_join, err);
    if (r == 0 && choices->store_directory[0] != '\0')
        r = setup_garage_store_check_options(choices, err);
    if (r == 0)
        r = setup_garage_server_validate(&choices->server, choices->store_directory, err);
    if (r == 0 && choices->public_name[0] != '\0')
        r = admin_public_name_validate(choices->public_name, err);
    if (r == 0 && choices->login_user[0] != '\0')
        r = admin_htpasswd_validate_name(choices->login_user, err);
    if (r == 0 && choices->backup_location[0] != '\0')
        r = setup_backup_check_location(choices->backup_location, err);
    return r < 0 ? r : check_files(choices, err);
}
