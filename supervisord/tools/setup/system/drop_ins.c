/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/system/drop_ins.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/os/file_save.h"
#include "base/strbuf.h"
#include "supervisord/tools/setup/system/command.h"

#define LAUNCHER_UNIT "regha-launcher.service"
#define TEXT_BYTES    (4 * PATH_MAX)

/* While a registry drains, its successor runs in a second unit. The generator
 * regha-registry-slots gives the further units the drop-ins of the second. */
enum unit { UNIT_LAUNCHER, UNIT_REGISTRY, UNIT_SECOND_REGISTRY, UNIT_COUNT };

struct drop_in {
    char path[PATH_MAX];
    char text[TEXT_BYTES]; /* "" if the file must not exist. */
};

static void format_drop_in(enum unit unit, const char *registry,
                           const struct setup_directory *directory, struct drop_in *ret_drop_in)
{
    struct strbuf path = strbuf_from_buffer(ret_drop_in->path, sizeof(ret_drop_in->path));
    struct strbuf text = strbuf_from_buffer(ret_drop_in->text, sizeof(ret_drop_in->text));

    if (unit == UNIT_LAUNCHER)
        strbuf_add(&path, "/etc/systemd/system/" LAUNCHER_UNIT);
    else
        strbuf_format(&path, "/etc/systemd/system/regha-registry@%s%s.service", registry,
                      unit == UNIT_SECOND_REGISTRY ? ":2" : "");
    strbuf_add(&path, ".d/" SETUP_DROP_INS_NAME);
    ret_drop_in->text[0] = '\0';
    if (!directory)
        return;
    strbuf_add(&text, "# Written by reghactl setup for the directory of the registry's images.\n");
    /* RequiresMountsFor= has no effect for a file system that is not in /etc/fstab. */
    if (unit != UNIT_LAUNCHER && strcmp(directory->mount_point, "/") != 0)
        strbuf_format(&text, "[Unit]\nRequiresMountsFor=\"%s\"\nAssertPathIsMountPoint=%s\n",
                      directory->mount_point, directory->mount_point);
    strbuf_format(&text, "[Service]\nReadWritePaths=\"-%s\"\n", directory->real_path);
}

bool setup_drop_ins_are_current(const char *registry, const struct setup_directory *directory)
{
    for (enum unit unit = 0; unit < UNIT_COUNT; unit++) {
        CLEANUP(file_free) struct file file = {.bytes = NULL};
        struct drop_in drop_in;
        struct err ignored_err;

        format_drop_in(unit, registry, directory, &drop_in);
        const bool exists = file_read(drop_in.path, TEXT_BYTES, &file, &ignored_err) == 0;
        if (strcmp(exists ? file.bytes : "", drop_in.text) != 0)
            return false;
    }
    return true;
}

static int install_drop_in(const struct drop_in *drop_in, struct err *err)
{
    if (drop_in->text[0] != '\0')
        return file_save_text(drop_in->path, drop_in->text, 0644,
                              FILE_SAVE_MAKE_PARENTS | FILE_REPLACE_IGNORE_UMASK, err);
    if (unlink(drop_in->path) < 0 && errno != ENOENT)
        return err_set_from_errno(err, "cannot remove %s", drop_in->path);
    return 0;
}

int setup_drop_ins_update(const char *registry, const struct setup_directory *directory,
                          struct err *err)
{
    for (enum unit unit = 0; unit < UNIT_COUNT; unit++) {
        struct drop_in drop_in;

        format_drop_in(unit, registry, directory, &drop_in);
        const int r = install_drop_in(&drop_in, err);
        if (r < 0)
            return r;
    }
    const int r = setup_command_run(err, "systemctl daemon-reload");
    /* Only access to a new directory needs a restart, which `show health` then reports. */
    if (r < 0 || !directory)
        return r;
    return setup_command_run(err, "systemctl --quiet try-restart " LAUNCHER_UNIT);
}
