/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/supervisord/simulation/installed.h"

#include <string.h>

#include "base/fnv.h"
#include "base/os/process.h"
#include "tests/supervisord/simulation/trace.h"

const struct sim_inode *sim_installed_find_file(const struct sim_tree *tree)
{
    return sim_disk_find(tree, PROCESS_SHARED_CONFIG_DIR "/state");
}

static uint64_t hash_file(const struct admin_file *file)
{
    return file ? fnv64_add(fnv64_add(FNV64_INIT, file->path, strlen(file->path)), file->data,
                            file->length)
                : 0;
}

struct sim_installed sim_installed_read(const struct sim_inode *file)
{
    static struct admin_generation generation;
    struct sim_installed installed = {.failure = ""};
    struct err err;

    if (!file)
        return installed;
    if (admin_generation_decode(file->bytes, file->length, &generation, &err) < 0)
        sim_fail("damaged state", "%s", err.text);
    const struct admin_snapshot *proven = admin_generation_get_proven(&generation);
    installed.serial = generation.serial;
    installed.flags = generation.flags;
    installed.failure = generation.failure;
    for (size_t i = 0; i < generation.files.count; i++)
        installed.files_hash += hash_file(&generation.files.files[i]);
    installed.nodes = sim_config_get_nodes(proven);
    installed.witnesses = sim_config_get_witnesses(proven);
    installed.keys_hash = hash_file(admin_snapshot_find(proven, ADMIN_GENERATION_KEYS_ENTRY));
    installed.marks = sim_marks_in_files(proven);
    for (enum sim_file i = 0; i < SIM_FILE_COUNT; i++) {
        installed.texts[i] = sim_config_get_text(proven, i);
        installed.active_texts[i] =
            sim_config_get_text(admin_generation_get_active(&generation), i);
    }
    return installed;
}

const struct sim_installed *sim_installed_get(const struct sim_machine *machine)
{
    static struct {
        const struct sim_inode *file;
        struct sim_installed installed;
    } caches[SIM_MACHINE_COUNT];
    const struct sim_inode *file = sim_installed_find_file(&machine->disk->durable);

    if (!file || file != caches[machine->index].file)
        caches[machine->index].installed = sim_installed_read(file);
    caches[machine->index].file = file;
    return &caches[machine->index].installed;
}

bool sim_installed_is_settled(const struct sim_installed *installed)
{
    return installed->serial > 0 &&
           !(installed->flags & (ADMIN_GENERATION_TRIAL | ADMIN_GENERATION_INSTALLING));
}

bool sim_installed_is_written(const struct sim_installed *installed, const struct sim_tree *tree)
{
    for (enum sim_file i = 0; i < SIM_FILE_COUNT; i++) {
        const struct sim_inode *file = sim_disk_find(tree, sim_config_paths[i]);
        const struct sim_marks wanted = sim_marks_in_text(installed->active_texts[i]);

        if (!file || sim_marks_last(sim_marks_difference(wanted, sim_marks_in_text(file->bytes))))
            return false;
    }
    return true;
}
