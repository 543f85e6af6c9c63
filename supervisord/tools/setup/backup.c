/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/backup.h"

#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>

#include <json.h>

#include "base/cleanup.h"
#include "supervisord/tools/admin/backup/init.h"
#include "supervisord/tools/setup/prompt.h"

int setup_backup_check_location(const char *path, struct err *err)
{
    struct backup_location location;

    if (path[0] != '/')
        return err_set(err, EINVAL, "%s is not an absolute path", path);
    const int r = backup_location_from_path(path, &location, err);
    explicit_bzero(&location, sizeof(location));
    return r;
}

/* `backup init` checks this too, but only after the confirmation. */
static int check_separate_disk(const struct setup_choices *choices, struct err *err)
{
    struct stat backup, store;
    char path[PATH_MAX];

    snprintf(path, sizeof(path), "%s",
             choices->store_directory[0] != '\0' ? choices->store_directory
                                                 : choices->answers.directory);
    if (path[0] == '\0' || stat(choices->backup_location, &backup) < 0 || !S_ISDIR(backup.st_mode))
        return 0;
    /* Setup may have yet to create the store's directory. */
    if (stat(path, &store) < 0 && stat(dirname(path), &store) < 0)
        return 0;
    if (store.st_dev != backup.st_dev)
        return 0;
    return err_set(err, EPERM, "%s is on the same disk as the images", choices->backup_location);
}

int setup_backup_ask(const struct setup_machine *machine, struct setup_choices *choices,
                     struct err *err)
{
    char *location = choices->backup_location;

    if (setup_machine_is_configured(machine) || !choices->enables[SETUP_FEATURE_SHARED_CONFIG] ||
        machine->registry.is_pull_through_cache)
        return 0;
    for (;;) {
        if (setup_prompt_text("Daily backup to (a directory that all nodes mount; empty for none)",
                              location, sizeof(choices->backup_location), err) < 0)
            return -ECANCELED;
        if (location[0] == '\0' || (setup_backup_check_location(location, err) == 0 &&
                                    check_separate_disk(choices, err) == 0))
            return 0;
        printf("  %s\n", err->text);
        location[0] = '\0';
    }
}

static int run_init(struct admin_call *call, const char *location, struct err *err)
{
    CLEANUP(admin_backup_task_fini)
    struct admin_backup_task task = {.call = call, .err = err, .from = location};

    if (!call->out || !call->json)
        return err_set_from_errno(err, "cannot prepare the command");
    const int r = admin_backup_task_load(&task);
    return r < 0 ? r : admin_backup_init_run(&task);
}

/* A draft writes its first snapshot as soon as it serves, with a key that the correction replaces. */
static bool is_backup_of_replaced_draft(const struct setup_choices *choices)
{
    CLEANUP(cleanup_free_string) char *location = realpath(choices->backup_location, NULL);

    return location && strcmp(location, choices->former_backup_location) == 0;
}

void setup_backup_init(const struct setup_choices *choices)
{
    struct admin_call quiet_call = {.is_forced = is_backup_of_replaced_draft(choices),
                                    .out = fopen("/dev/null", "we"),
                                    .json = json_object_new_object()};
    struct json_object *key;
    struct err err;

    if (run_init(&quiet_call, choices->backup_location, &err) < 0)
        fprintf(stderr,
                "\nWarning: the cluster has no backup: %s\n"
                "When all nodes have joined, run `reghactl backup init LOCATION`.\n",
                err.text);
    else if (json_object_object_get_ex(quiet_call.json, "recovery_key", &key))
        printf(
            "\nKeep the backup's recovery key outside the cluster. It is not shown again:\n\n  %s\n\n"
            "If it is lost, `reghactl backup init --force LOCATION` creates a new one.\n",
            json_object_get_string(key));
    else
        puts("\nThe backup keeps the recovery key of the interrupted setup.\n"
             "If you lack it, `reghactl backup init --force LOCATION` creates a new one.");
    json_object_put(quiet_call.json);
    if (quiet_call.out)
        fclose(quiet_call.out);
}
