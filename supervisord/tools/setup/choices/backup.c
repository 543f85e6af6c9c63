/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/choices/backup.h"

#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>

#include "supervisord/tools/backup/location.h"
#include "supervisord/tools/setup/system/terminal/prompt.h"

static int parse_location(const char *path, struct backup_location *ret_location, struct err *err)
{
    if (path[0] != '/')
        return err_set(err, EINVAL, "%s is not an absolute path", path);
    return backup_location_from_path(path, ret_location, err);
}

int setup_backup_check_location(const char *path, struct err *err)
{
    struct backup_location location;
    const int r = parse_location(path, &location, err);

    explicit_bzero(&location, sizeof(location));
    return r;
}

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

/* `backup init` makes these checks too, but only after the confirmation. */
static int check_new_location(const struct setup_choices *choices, struct err *err)
{
    struct backup_location location;
    int r = parse_location(choices->backup_location, &location, err);

    if (r == 0)
        r = check_separate_disk(choices, err);
    if (r == 0)
        r = backup_location_check_mounted(&location, err);
    explicit_bzero(&location, sizeof(location));
    return r;
}

int setup_backup_ask(const struct setup_machine *machine, struct setup_choices *choices,
                     struct err *err)
{
    char *location = choices->backup_location;

    if (setup_machine_is_configured(machine) || machine->registry.is_pull_through_cache)
        return 0;
    for (;;) {
        if (setup_prompt_text("Daily backup to (a directory that all nodes mount; empty for none)",
                              location, sizeof(choices->backup_location), err) < 0)
            return -ECANCELED;
        if (location[0] == '\0' || check_new_location(choices, err) == 0)
            return 0;
        printf("  %s\n", err->text);
        location[0] = '\0';
    }
}
